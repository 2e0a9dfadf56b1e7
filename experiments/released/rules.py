"""Study `rules` under the names of the first release."""

from __future__ import annotations

from experiments.planning.profile import Profile
from experiments.planning.study import Study, study_named

NAME = "rules"
TABLES = study_named(NAME).tables


def load_rules(profile: Profile) -> Study:
    return study_named(NAME)
