"""Names that plots.settings offered, and that belong to one study."""

from plots.studies.ppo.settings import calibration_blocks, network_of, settings_blocks

__all__ = ["calibration_blocks", "network_of", "settings_blocks"]
