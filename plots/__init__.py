"""Records in; tables, verdicts, figures and the report out."""

import experiments  # noqa: F401  (finds the package `prl`)
