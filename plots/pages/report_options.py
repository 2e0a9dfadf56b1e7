"""The command line of `prl report`, `make plots` and `python -m prl.report.command`."""

from __future__ import annotations

import argparse
from pathlib import Path

from prl.report.records.archive import records_in

_FORMATS = ("pdf", "latex")


def _names(text: str) -> list[str]:
    return text.replace(",", " ").split()


def _formats(text: str) -> list[str]:
    for name in _names(text):
        if name not in _FORMATS:
            raise argparse.ArgumentTypeError(f"'{name}' is unknown; give pdf, latex or pdf,latex")
    return _names(text)


def _parser(program: str) -> argparse.ArgumentParser:
    description = "Rebuilds a report's pages, figures and tables from its records, or compares several machines."
    parser = argparse.ArgumentParser(prog=program, description=description)
    add = parser.add_argument
    folders_help = "a result folder or packed run; several are compared"
    add("folders", nargs="*", type=Path, metavar="FOLDER", help=folders_help)
    add("--profile", default="default", help="the profile whose records are read (default: default)")
    add("--records", type=Path, help="folder of records (default: results/PROFILE/records)")
    add("--output", type=Path, help="folder of the report (default: FOLDER, or else results/PROFILE)")
    add("--only", type=_names, default=[], metavar="STUDY,...", help="redraw and print only these studies")
    add("--format", type=_formats, default=[], metavar="pdf,latex", help="also write PDF figures and LaTeX tables")
    add("--style", type=Path, metavar="FILE", help="a Matplotlib style sheet for the figures")
    add("--study", type=Path, metavar="FILE", help="the records' study file, whose Python functions may then run")
    add("--print-only", type=_names, default=[], metavar="STUDY,...", help="write all, but print only these studies")
    add("--claims", action="store_true", help="print every claim's verdict and all tables of the documents")
    add("--tables-only", action="store_true", help="print the documents' tables without the claims")
    add("--open-claims", action="store_true", help="only print, as JSON, the configurations behind close verdicts")
    # Scripts abbreviate --style in these two ways, which --study would make ambiguous.
    add("--s", "--st", dest="style", type=Path, help=argparse.SUPPRESS)
    # `prl report` looks below the working folder, and takes the records from --output.
    add("--installed", action="store_true", help=argparse.SUPPRESS)
    return parser


def _result_folder(folder: Path) -> Path:
    """The default folder of a report, which contains its `records` folder or is named after its archive."""
    if folder.is_file():
        return folder.with_name(folder.stem.removesuffix(".tar"))
    return folder.parent if folder.name == "records" and records_in(folder) == folder else folder


def parse_options(arguments: list[str], checkout: Path) -> argparse.Namespace:
    """The options, of which `records` and `output` are always set."""
    parser = _parser("prl report" if "--installed" in arguments else "prl.report.command")
    options = parser.parse_intermixed_args(arguments)
    if options.folders and options.records:
        parser.error("give either FOLDER or --records")
    if len(options.folders) > 1 and not options.output:
        parser.error("several folders need --output, the folder for their comparison")
    if options.folders:
        options.records = options.folders[0]
        folder = _result_folder(options.records)
    elif options.installed:
        folder = options.output or Path("results", options.profile)
    else:
        folder = checkout / "results" / options.profile
    options.records = options.records or folder / "records"
    options.output = options.output or folder
    return options
