"""The error of the Python interface and of the commands built on it."""


class Error(RuntimeError):
    """One message that names the cause. `status` is prl's exit status: 2 for bad input, 1 for a failed run."""

    def __init__(self, message: str, status: int = 2) -> None:
        super().__init__(message)
        self.status = status
