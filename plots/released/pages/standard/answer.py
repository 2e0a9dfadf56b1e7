"""One group's answer in paragraphs."""

from plots.pages.standard.answer import learning_sentences, speed_sentences
from plots.pages.standard.groups import Group


def answers(group: Group, brief: bool = False) -> list[str]:
    """A paragraph on speed and one on learning, as far as the group measured them. Both are always brief."""
    return list(filter(None, (" ".join(speed_sentences(group)), " ".join(learning_sentences(group)))))
