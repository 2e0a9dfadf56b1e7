"""Says in a sentence whether the compared runs have the same digest."""

from plots.studies.ppo.bits import Agreement, outcome


def sentence(agreement: Agreement) -> str:
    return f"{agreement.what}: {outcome(agreement)} ({agreement.compared} runs compared)"
