from plots.verdicts.evidence import Judged


def judge(_study: object, _documents: object, _records: object) -> list[Judged]:
    """The study tests no claim of a document."""
    return []
