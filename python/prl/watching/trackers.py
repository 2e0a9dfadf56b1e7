"""Switches experiment trackers off. A script's own arguments would override their variables, so both are set."""

from __future__ import annotations

from prl.watching.patching import Function, replace_on_import, with_keywords


def variables(folder: str) -> dict[str, str]:
    return {
        "WANDB_MODE": "disabled",
        "MLFLOW_TRACKING_URI": _mlflow_store(folder),
        "MLFLOW_DISABLE_TELEMETRY": "true",
        "NEPTUNE_MODE": "debug",
        "CLEARML_OFFLINE_MODE": "1",
        "HF_HUB_OFFLINE": "1",
    }


def _mlflow_store(folder: str) -> str:
    return f"sqlite:///{folder}/mlflow.db"


def switch_off(folder: str) -> None:
    def to_own_store(original: Function) -> Function:
        return lambda *_, **__: original(_mlflow_store(folder))

    replace_on_import("wandb", "init", with_keywords(mode="disabled"))
    replace_on_import("wandb", "login", lambda _: lambda *_, **__: True)
    replace_on_import("mlflow.tracking._tracking_service.utils", "set_tracking_uri", to_own_store)
    replace_on_import("neptune", "init_run", with_keywords(mode="debug"))
    replace_on_import("neptune:Run", "__init__", with_keywords(mode="debug"))
    replace_on_import("comet_ml", "start", with_keywords(online=False))
    replace_on_import("comet_ml:Experiment", "__init__", with_keywords(disabled=True))
