import experiments  # noqa: F401  (finds the package `prl`)
