"""The error of the Python interface and of the commands built on it."""

# The way on for whatever prl cannot train. runner/config/validation_parts.hpp has the same words.
MEASURE_OWN_TRAINER = "measure your own trainer with prl reproduce --command"


class Error(RuntimeError):
    """One message that names the cause. `status` is prl's exit status: 2 for bad input, 1 for a failed run."""

    def __init__(self, message: str, status: int = 2) -> None:
        super().__init__(message)
        self.status = status
