"""The way from a folder of records to its report: estimates, verdicts, and one template for each page."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

from prl.records import void_timings
from prl.report.claims import verdicts_document
from prl.report.estimates.export import estimates_document
from prl.report.output import json_bytes, write_files
from prl.report.pages import Files, page_files, screen_text
from prl.report.records import load_records
from prl.report.records.archive import records_in, unpacked
from prl.report.records.lazy_record import read_lazily
from prl.report.render.processes import results_of_jobs
from prl.report.results import Results
from prl.study.planning.quick import is_quick
from prl.study.planning.study import load_study

# A page's template, and what the template gets beside `results`.
Pages = dict[str, tuple[str, dict[str, Any]]]


@contextmanager
def opened(folder: Path, study_file: Path | None = None) -> Iterator[Results]:
    """The results in a folder or an archive. `study_file` takes the place of the stored study of its name."""
    # A record is read when it is first used, so archives stay unpacked until the end.
    with unpacked(records_in(folder)) as files:
        records = replace(load_records(files, read_lazily), folder=files)
        if study_file:
            name = _stored_name(study_file, list(records.studies))
            is_built_in = records.plan["studies"][name].get("built_in")
            study = load_study(study_file, outside=not is_built_in, name=name)
            records = replace(records, studies=records.studies | {name: study})
        yield Results(records)


def _stored_name(study_file: Path, names: list[str]) -> str:
    if study_file.stem in names:
        return study_file.stem
    if len(names) == 1:
        return names[0]
    raise ValueError(f"{study_file}: these records have no study named {study_file.stem}")


def _study_pages(results: Results, names: Sequence[str]) -> Pages:
    pages: Pages = {}
    for name in (name.partition(".")[0] for name in names):
        if name not in results.studies:
            raise ValueError(f"these records have no study '{name}': give some of {', '.join(results.studies)}")
        pages[f"studies/{name}"] = ("study", {"study": results.studies[name]})
    return pages


def _all_pages(results: Results) -> Pages:
    if is_quick(results.plan):
        return {"report": ("quick", {}), "grid": ("quick_grid", {})}
    if results.plan.get("only_studies") and len(results.studies) == 1:
        return {"report": ("study", {"study": next(iter(results.studies.values()))})}
    pages: Pages = {name: (name, {}) for name in ("report", "claims", "grid", "run")}
    return pages | _study_pages(results, [study.name for study in results.measured])


def _files(results: Results, pages: Pages, output: Path, latex: bool) -> Files:
    present = {str(path.relative_to(output).with_suffix("")) for path in output.glob("**/*.md")}
    options = {"pages": present | pages.keys(), "latex": latex, "warning": void_timings(results.plan["machine"])}
    jobs = []
    for name, (template, data) in pages.items():
        jobs.append(partial(page_files, name, template, {"results": results, "output": output, **data}, **options))
    files: Files = {}
    for of_page in results_of_jobs(jobs):
        files |= of_page
    return files


def _screen(results: Results, pages: Pages, output: Path) -> str:
    texts = []
    for name, (template, data) in pages.items():
        where = {"output": output, "path": output / f"{name}.html"}
        texts.append(screen_text(f"screen/{template}", {"results": results, **where, **data}))
    return "\n\n".join(texts)


def write_report(
    folder: Path,
    output: Path,
    only: Sequence[str] = (),
    printed: Sequence[str] = (),
    latex: bool = False,
    study_file: Path | None = None,
) -> str:
    """Writes the report of the records in `folder`, or `only` some studies' pages. Returns its summary for a terminal.

    The summary is that of the first page, or of the `printed` studies. Raises ValueError for unusable records.
    """
    with opened(folder, study_file) as results:
        all_pages = _all_pages(results)
        is_single = len(all_pages) == 1
        chosen = _study_pages(results, only or printed)
        files: Files = {}
        if only and not is_single:
            pages = chosen
        else:
            pages = all_pages if is_single else all_pages | chosen
            # The estimates come first, so that the processes which draw the pages inherit them.
            files["estimates.json"] = json_bytes(estimates_document(results.records, results.estimates))
            if verdicts := verdicts_document(results):
                files["verdicts.json"] = json_bytes(verdicts)
        write_files(output, files | _files(results, pages, output, latex))
        return _screen(results, chosen if chosen and not is_single else {"report": all_pages["report"]}, output)
