"""Explains the numbers that a factory's instances get, and what to do if only some instances can be made."""

from __future__ import annotations

from prl.env_host.loading import INDEX, Factory
from prl.env_host.setting import Setting

_ONE_AT_A_TIME = (
    "if only one can run at a time, train with --envs 1 and without --evaluate-every, and evaluate with "
    "--evaluation-envs 1; if a process can hold only one, give as many --workers as --envs"
)


def base_warnings(factory: Factory, setting: Setting) -> tuple[str, ...]:
    """Other libraries count `rank` or `idx` from 0, so code that names such a parameter is likely to expect that."""
    borrowed = [name for name in factory.index_parameters() if name != INDEX]
    if not borrowed or setting.index_base is not None:
        return ()
    return (
        f"the factory's {borrowed[0]} counts from 1 in training, where Stable-Baselines3 and CleanRL count from 0: "
        "give --worker-index-base 0 for that, or --worker-index-base 1 to keep these numbers",
    )


def advice_if_failing(factory: Factory, setting: Setting, index: int) -> str:
    """What prl appends to the error if the constructor of that instance raises, crashes or hangs."""
    parameters = factory.index_parameters()
    if not parameters:
        own_port = f"if each needs its own port or file, give the factory a parameter {INDEX}"
        return f"; an earlier instance could be made: {own_port}; {_ONE_AT_A_TIME}" if setting.described else ""
    if index == 0 and not setting.described:
        return ""
    base = "0" if setting.index_base == 0 else "1, or from 0 with --worker-index-base 0"
    return (
        f"; its {parameters[0]} was {index}: the {INDEX} of training instances counts from {base}, evaluations get "
        f"the next --evaluation-envs numbers, and --first-worker-index and prl tune shift all; {_ONE_AT_A_TIME}"
    )
