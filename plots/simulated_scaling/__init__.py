"""The report's section on scaling past this machine: simulated communication, predicted speedups, the document's shape."""

