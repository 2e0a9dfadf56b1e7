"""`python -m prl COMMAND` runs the commands that are written in Python, and needs no build for a report."""

from prl.commands import main

main()
