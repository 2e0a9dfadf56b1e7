"""An agreement of digests as a sentence."""

from plots.studies.ppo.bits import Agreement, outcome


def sentence(agreement: Agreement) -> str:
    return f"{agreement.what}: {outcome(agreement)} ({agreement.compared} runs compared)"
