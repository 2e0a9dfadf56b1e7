"""The reference run and a result folder of the first release: pages, amendments, and what differs between them."""

import csv
import json
import re
import subprocess
import tarfile
import tomllib
from copy import deepcopy
from dataclasses import replace

import pytest
from history import skip_without_commit
from matplotlib.figure import Figure
from plots.pages.answers import decidable_claims, stated_claims
from plots.pages.claim_sentences import FINDINGS, INSTEAD, measurement_sentence
from plots.pages.front_page import timed_table
from plots.pages.grid import grid_of
from plots.pages.grid_answer import _rankings
from plots.pages.headline import THREE_TABLES, answered_tables
from plots.pages.outline import filled
from plots.pages.overview import stored_study_blocks
from plots.pages.recommendation import recommendation
from plots.pages.stopwatch import timed_trainings
from plots.pages.study import build_page
from plots.pages.unequal_cores import unequal_cores_note
from plots.pages.verdict_table import reason_cell
from plots.render.formats import NOTHING, inline_cell
from plots.render.markdown import render_markdown
from plots.render.text import plain
from plots.verdicts import Kind, not_run
from plots.verdicts.amendments import amendments_of
from plots.verdicts.export import verdict_data
from plots.verdicts.material import gather, judge_study
from plots.verdicts.rules import Rules, initial_weights_note
from program import ROOT
from released_columns import changed_headers
from traced_intervals import formatted_intervals, untraced

from plots import claims_of
from plots.ppo import report_tables
from plots.workers import precision
from prl.report import difference
from prl.report.command import terminal_text, write_report
from prl.study.planning.runs import Stage
from prl.study.planning.study import EARLIER_FOLDER, load_studies, study_named
from prl.study.planning.task import Task
from tools.check_report import missing
from tools.readme import README, REFERENCE, published_files

RELEASED = ROOT / "tests/stored/f21396c9/records"


@pytest.fixture(scope="module")
def formatted():
    """The estimates of the intervals that this module's reports format. Judges format some before any page does."""
    with formatted_intervals() as estimates:
        yield estimates


@pytest.fixture(scope="module")
def reference(formatted):
    return gather(REFERENCE / "records")


def test_a_released_folder_opens_whole_and_is_judged_by_both_criteria(tmp_path, no_drawing):
    with tarfile.open(f"{RELEASED}.tar.xz") as archive:
        names = archive.getnames()
    write_report(RELEASED, tmp_path)
    assert changed_headers(tmp_path, "amendments") == {}
    listed = "".join(path.read_text() for path in tmp_path.glob("tables/*/commands.csv"))
    assert [name for name in names if re.search(r"\.\d+-\w+\.json", name) and name not in listed] == []
    data = json.loads((tmp_path / "verdicts.json").read_text())
    hybrid = next(claim for claim in data["claims"] if claim["id"] == "D0.c6")
    # The survey only describes hybrids, so only the earlier criterion has a verdict.
    assert {row["verdict"] for row in (hybrid, *hybrid["evidence"])} == {"not judged"}
    assert hybrid["amendments"][-1]["outcome"].startswith("refuted")
    # The median of all five ratios of the two sides' steps/s is 57,819 / 66,014.
    assert hybrid["evidence"][1]["value"] == pytest.approx(0.876, abs=1e-3)
    speed = next(figure for figure in data["figures"] if figure["id"] == "D4.speed")
    assert any("3.79 [3.77, 3.82]" in one["outcome"] for one in speed["amendments"] if one["general"])
    assert any(one["changes_verdict"] for one in hybrid["amendments"] if not one["general"])


def test_records_of_the_second_release_get_the_corrected_verdicts():
    claims = {claim.id: claim for claim in gather(ROOT / "tests/stored/1ba96ee3/records").claims}
    # That release did not run the documents' own programs, so prl's timings are shown and decide nothing.
    assert [claims[name].verdict.kind.value for name in ("D4.c4", "D0.c1")] == ["not comparable", "not run"]
    assert all(any(row.n for row in claims[name].evidence) for name in ("D4.c4", "D0.c1"))
    overlap, speedup = (row.bounds.estimate for row in claims["D0.c5"].evidence if row.n)
    assert overlap.low > 0.5 and speedup.low < speedup.bound == 2


def test_the_tables_of_an_earlier_release_have_what_it_measured_and_no_more():
    material = gather(ROOT / "tests/stored/1ba96ee3/records")
    answered = report_tables.speeds(material.experiments, material.documents, material.records, name="speed")
    speedup = answered.table.without("reason")
    assert not any("design" in column or "Ray" in column for column in speedup.columns[:-1])
    assert all(row.cells[-1].kind.value != "not run" for row in speedup.rows)


@pytest.fixture(scope="module")
def amendments(reference):
    return amendments_of(reference)


def test_the_readme_its_figure_and_the_manual_show_the_stored_results(reference, amendments):
    files = published_files(reference, amendments)
    assert README in files and any(path.suffix == ".svg" for path in files)
    assert [path.name for path, text in files.items() if path.read_text() != text] == [], "run python -m tools.readme"


def test_the_table_of_sleeping_steps_also_gives_the_speedup_with_real_ones(reference):
    speedups = {estimate.id: estimate for estimate in reference.estimates}
    for name in ("ppo.speedup:as_is.mpi-2/as_is.serial", "ppo.speedup:as_is.torch-ray-2/as_is.torch-single"):
        assert inline_cell(speedups[name]) in answered_tables(reference)[0].limit


def test_the_readmes_titles_say_that_steps_sleep_and_its_first_row_has_the_real_ones(reference):
    speedup, convergence, _, communication, _ = (timed_table(table, reference) for table in answered_tables(reference))
    assert ["sleep" in table.title for table in (speedup, convergence, communication)] == [True, False, True]
    (native,) = (one for one in reference.estimates if one.id == "ppo.speedup:as_is.mpi-2/as_is.serial")
    first_row = dict(zip(speedup.columns, speedup.rows[0].cells, strict=True))
    assert float(first_row["prl"]) == pytest.approx(native.value, abs=0.005)


def test_the_saving_of_steps_pairs_the_runs_of_each_seed(reference):
    (claim,) = [claim for claim in reference.claims if claim.id == "D4.c3"]
    assert claim.evidence[0].bounds.estimate.estimator == "paired_difference"


@pytest.fixture(scope="module")
def redrawn(reference, tmp_path_factory):
    folder = tmp_path_factory.mktemp("redrawn")
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Figure, "savefig", lambda *_, **__: None)
        patch.setattr("prl.report.command.gather", lambda _: reference)
        patch.setattr("prl.report.command.amendments_of", lambda _: {})
        (folder / "printed.txt").write_text(write_report(REFERENCE, folder).replace(str(folder), "results/default"))
    return folder


def test_every_interval_on_every_page_is_a_row_of_the_estimates(redrawn, formatted):
    document = json.loads((redrawn / "estimates.json").read_text())
    pages = {page.name: page.read_text() for page in redrawn.rglob("*.md")}
    assert {name: lost for name, text in pages.items() if (lost := untraced(text, formatted, document))} == {}
    assert untraced(pages["report.md"], formatted, {"estimates": []})


def rows_in(folder, table):
    return list(csv.DictReader((folder / f"tables/report/{table}.csv").read_text().splitlines()))


def test_the_terminal_has_each_training_and_each_table_within_100_columns(reference, redrawn):
    printed = (redrawn / "printed.txt").read_text()
    assert max(map(len, (printed + terminal_text(reference)).splitlines())) <= 100
    trainings = [training.title for training in timed_trainings(reference.records)]
    assert trainings and all(name in printed for name in (*trainings, *THREE_TABLES))


def test_the_answers_on_the_page_and_in_the_terminal_quote_their_tables(reference, redrawn):
    speedup, convergence, _, communication, _ = (table.finding for table in answered_tables(reference))
    most_workers = rows_in(redrawn, "speedup")[-1]
    assert all(most_workers[f"speedup, {side}"] in speedup for side in ("reported", "PyTorch", "prl"))
    assert all(f" {row['ms, Ray']} [" in communication for row in rows_in(redrawn, "communication")[:2])
    printed = " ".join((redrawn / "printed.txt").read_text().split())
    for answer in (speedup, convergence, communication):
        assert plain(answer) in printed and answer in (redrawn / "report.md").read_text()


def test_the_reason_of_a_measured_verdict_has_a_figure_of_its_evidence(reference, redrawn):
    reasons = {row["claim"].split()[0]: row["reason"] for row in rows_in(redrawn, "claims")}
    claims = json.loads((redrawn / "verdicts.json").read_text())["claims"]
    evidence = {claim["id"]: claim["evidence"] for claim in claims}
    for claim in decidable_claims(reference):
        figures = [re.escape(row["shown"].removesuffix(" %")) for row in evidence[claim.id] if row["n"]]
        assert re.search(rf" ({'|'.join(figures)})( \[| %|\.$)", reasons[claim.id]), claim.id


def test_a_reason_gives_every_part_of_the_claim_on_stragglers_on_both_pages(reference, redrawn):
    (claim,) = (claim for claim in reference.claims if claim.id == "D3.c6")
    slowed, _, *convergence = (row for row in claim.evidence if row.verdict.kind is not Kind.NOT_JUDGED and row.n)
    for page in ("report.md", "studies/schedules.md"):
        (line,) = (line for line in (redrawn / page).read_text().splitlines() if line.startswith("| [D3.c6 "))
        assert all(row.measured in line for row in (slowed, *convergence))


def test_the_page_lists_each_claim_once_in_the_group_that_its_data_names(redrawn):
    claims = json.loads((redrawn / "verdicts.json").read_text())["claims"]
    for group in ("tested", "description", "not testable"):
        listed = [row["claim"].split()[0] for row in rows_in(redrawn, f"claims_{group.replace(' ', '_')}")]
        assert listed and listed == [claim["id"] for claim in claims if claim["group"] == group]
    has_verdict = {
        claim["id"] for claim in claims if claim["verdict"] in ("confirmed", "refuted", "mixed", "inconclusive")
    }
    assert has_verdict == {claim["id"] for claim in claims if claim["group"] == "tested"}


def test_no_row_with_steps_that_sleep_decides_a_claim(reference):
    sleeping = [row for claim in reference.claims for row in claim.evidence if re.match("blocking|waiting", row.where)]
    assert sleeping and {row.verdict.kind for row in sleeping} <= {Kind.NOT_JUDGED, Kind.NOT_RUN}


def test_every_claim_names_its_section_and_its_sentence_finds_its_estimates(reference):
    assert all(claim["section"] for claim in reference.documents.claims.values())
    for name, templates in (FINDINGS | INSTEAD).items():
        assert filled(templates, "", reference.estimates), name


@pytest.mark.parametrize(("study", "cell"), [("reinforce", "learning-n16"), ("rules", "d1-printed")])
def test_the_listings_start_from_pytorchs_weights_and_records_that_do_not_say_so(reference, study, cell):
    (planned,) = (one for one in study_named(study).cells if one.name == f"{study}.{cell}")
    assert dict(planned.options)["uniform-initialisation"] == "true"
    record = Rules(reference.records, study).seeds(cell)[0]
    for is_uniform in (False, True):
        used = record["configuration"]["hyperparameters"] | {"uniform_initialisation": is_uniform}
        assert bool(initial_weights_note([record | {"configuration": {"hyperparameters": used}}])) != is_uniform


def test_every_measurement_that_can_decide_a_claim_has_a_sentence(reference):
    for claim in decidable_claims(reference):
        for row in claim.evidence:
            if row.n and (row.verdict.kind is not Kind.NOT_JUDGED or "criterion" in row.verdict.reason):
                assert measurement_sentence(claim.id, row) != measurement_sentence("", row), claim.id


def test_no_verdict_needs_the_runs_of_the_last_part(reference):
    records = reference.records
    stages = [Stage(cell, 1, (), records.study_of(cell), records.cell(cell)["group"]) for cell in records.runs]
    task = Task(None, None, None, None, studies=reference.studies)
    runs = {stage.title: records.runs[stage.title] for stage in task.serving_claims(stages)}
    later = dict.fromkeys(records.runs.keys() - runs.keys(), "no record yet")
    early = replace(records, runs=runs, missing=records.missing | later)
    claims = [claim for study in reference.studies for claim in judge_study(study, reference.documents, early)]
    verdicts = {claim.id: claim.verdict for claim in stated_claims(claims)}
    assert later and verdicts == {claim.id: claim.verdict for claim in stated_claims(reference.claims)}


def test_every_released_table_keeps_its_file_and_the_order_of_its_columns(redrawn):
    # The default profile has no runs of long_training, so the next test checks its tables with that release's records.
    assert [name for name in changed_headers(redrawn, "reference") if not name.startswith("long_training/")] == []


@pytest.mark.parametrize(
    ("study", "records"),
    [
        ("long_training", "tests/stored/da23f242/long_training"),
        ("learning_at_scale", "results/reference/full-amd-epyc-avx2-2-cores/learning_at_scale/records"),
    ],
)
def test_the_tables_of_the_full_profile_keep_their_columns(tmp_path, no_drawing, study, records):
    write_report(ROOT / records, tmp_path, only=[study])
    assert changed_headers(tmp_path, study) == {}


def test_no_table_or_link_is_missing(redrawn):
    linked = re.findall(r"\(studies/(\w+)\.md\)", (redrawn / "report.md").read_text())
    assert "ppo" in linked and "zoo" not in linked
    assert missing(redrawn, "default") == []
    assert any("real.prediction" in line for line in missing(redrawn, "smoke"))
    for page in redrawn.rglob("*.html"):
        for target, anchor in re.findall(r'(?:href|src)="(?!data:)([^"#]*)#?([^"]*)"', page.read_text()):
            path = page.parent / target if target else page
            assert path.is_file() and (not anchor or f'id="{anchor}"' in path.read_text()), (page, target, anchor)


def test_a_stored_report_links_to_the_studies_that_are_stored_beside_it(reference, tmp_path):
    _, links = stored_study_blocks(reference, REFERENCE / "report.md")
    pages = [REFERENCE / f"{link.page}.md" for link in links.items]
    linked = {page.parent.name for page in pages if page.is_file()}
    assert linked == {"zoo", "stale_data", "ppo_seeds", "algorithm_seeds", "many_workers"}
    assert stored_study_blocks(reference, tmp_path / "reference/machine/report.md") == []


def test_the_reference_is_from_one_clean_commit_and_its_pages_name_whichever_checks_failed(reference, redrawn):
    records = [record for runs in reference.records.runs.values() for record in runs.values()]
    (commit,) = {record["provenance"]["commit"] for record in records}
    assert re.fullmatch("[0-9a-f]+", commit)
    failed = [estimate.id for estimate in reference.estimates if estimate.faults]
    assert ("failed a check" in (redrawn / "report.md").read_text()) == bool(failed)
    assert all(name in (redrawn / "run.md").read_text() for name in failed)


def test_the_kept_results_stay_within_15_megabytes():
    skip_without_commit()
    kept = subprocess.check_output(["git", "ls-files", "-co", "--exclude-standard", "results"], cwd=ROOT, text=True)
    assert 0 < sum((ROOT / name).stat().st_size for name in kept.splitlines()) <= 13e6


def test_amendments_name_experiments_and_judge_those_of_41c9800a_again(amendments):
    entries = tomllib.loads((ROOT / "experiments/amendments.toml").read_text())["amendment"]
    known = {name for study in (*load_studies(), *load_studies(EARLIER_FOLDER)) for name in study.by_id}
    assert {name for entry in entries for name in entry.get("of", [])} <= known
    for claim in ("D0.c5", "D0.c6", "D3.c5", "D3.c7", "D4.c2"):
        (one,) = [one for one in amendments[claim] if one.commit == "41c9800a"]
        assert one.then and one.outcome.startswith(("confirmed", "refuted", "mixed", "inconclusive", "not comparable"))


def test_schedules_are_compared_at_equal_numbers_of_updates(reference):
    parameters = {name: experiment.parameters for name, experiment in reference.experiments.items()}
    pairs = [("schedules", pair) for pair in (*parameters["D3.c6"]["convergence"], parameters["D4.f1"])]
    # The default profile has A3C with processes, and leaves the same pair with threads to the full one.
    (a3c,) = [pair for pair in parameters["D3.c3"]["ratios"] if "processes" in pair["asynchronous"]]
    pairs.append(("rules", a3c))
    sets = [(study, [pair["synchronous"], pair["asynchronous"]]) for study, pair in pairs]
    for study, cells in [*sets, ("three_ways", [way["cell"] for way in parameters["D3.c1"]["ways"]])]:
        counts = [
            Rules(reference.records, study).estimate(cell, lambda run: run["counts"]["updates"]).value for cell in cells
        ]
        assert max(counts) == min(counts), cells


def test_every_figure_of_the_verdicts_is_the_estimate_that_it_names(reference):
    data = verdict_data(reference, {})
    estimates = {estimate.id: estimate.value for estimate in reference.estimates}
    rows = [*data["figures"], *(row for claim in data["claims"] for row in claim["evidence"])]
    with_interval = [row for row in rows if row["low"] is not None and row["value"] is not None]
    assert with_interval and [row["what"] for row in with_interval if not row["estimate"]] == []
    for row in with_interval:
        assert row["value"] == pytest.approx(estimates[row["estimate"]] * row["factor"]), row["what"]


def test_a_judge_is_known_to_read_the_comparisons_of_its_evidence_and_not_all_of_its_study(reference):
    for claim in reference.claims:
        estimates = [getattr(evidence.bounds, "estimate", None) for evidence in claim.evidence]
        declared = [one for one in estimates if getattr(one, "estimator", "") not in ("", "derived")]
        assert {one.comparison for one in declared} <= reference.read[reference.study_of(claim.id).name], claim.id
    (ppo,) = [study for study in reference.studies if study.name == "ppo"]
    assert set() < reference.read["ppo"] < {declaration.id for declaration in ppo.comparisons}


def test_only_what_differs_is_listed(reference):
    a = verdict_data(reference, {})
    assert [table.rows for table in difference.differences(a, a)] == [(), ()]
    b = deepcopy(a)
    apart, overlapping = b["figures"][:2]
    apart.update(shown="99", value=99, low=98, high=100, verdict="not reached")
    overlapping.update(shown="99", value=99, high=100)
    verdicts, figures = difference.differences(a, b)
    assert [row.cells[1::2] for row in verdicts.rows] == [(apart["what"], "not reached")]
    assert [row.cells[1::2] for row in figures.rows] == [(apart["what"], "99")]


def test_a_strict_difference_fails_for_a_changed_verdict(reference, monkeypatch):
    first, *others = reference.claims
    changed = replace(reference, claims=[replace(first, verdict=not_run("it failed")), *others])
    monkeypatch.setattr(difference, "_digest_check", lambda _: None)
    monkeypatch.setattr(difference, "_material", lambda folder: changed if folder.name == "changed" else reference)
    monkeypatch.setattr(
        difference, "verdict_data", lambda material, _: verdict_data(replace(material, only=("ppo",)), {})
    )
    assert difference.main(["same", "same", "--strict"]) == 0
    assert difference.main(["same", "changed", "--strict"]) == 1
    monkeypatch.setattr(difference, "_in_both", lambda *_: [])
    assert difference.main(["same", "same", "--strict"]) == 2


def test_the_first_tables_of_a_run_leave_out_what_is_not_measured_yet(reference):
    runs = {cell: runs for cell, runs in reference.records.runs.items() if not cell.startswith("reinforce.")}
    missing = dict.fromkeys(reference.records.runs.keys() - runs.keys(), "no record yet") | reference.records.missing
    early = replace(reference, records=replace(reference.records, runs=runs, missing=missing))
    assert "REINFORCE" in terminal_text(reference, with_claims=False)
    printed = terminal_text(early, with_claims=False)
    assert "Pendulum-v1" in printed and "REINFORCE" not in printed
    speedups = printed.partition("\n\n")[0]
    assert not re.search(f"{NOTHING} *$", speedups, re.MULTILINE)


def test_a_folder_without_records_is_named(tmp_path, capsys):
    assert difference.main([str(tmp_path), str(RELEASED)]) == 2
    assert str(tmp_path) in capsys.readouterr().err


def test_speedups_that_moved_lie_outside_the_other_runs_interval(reference):
    runs = reference.records.runs
    serial = {n: {**run, "steps_per_second": run["steps_per_second"] * 9} for n, run in runs["as_is.serial"].items()}
    moved = replace(reference, records=replace(reference.records, runs=runs | {"as_is.serial": serial}))
    ratios = precision.native_speedups(reference.records)
    share = sum(cell.startswith("as_is.") and "torch" not in cell for cell in ratios) / len(ratios)
    for other, expected in ((reference, 0), (moved, share)):
        outside, widths = difference.repeatability(reference, other).rows
        assert [float(cell.split()[0]) for cell in outside.cells[1:]] == pytest.approx([100 * expected] * 2, abs=0.5)
        assert share > 0 and widths.cells[1] == widths.cells[2]


def test_every_page_warns_of_assumed_and_of_unequal_cores(tmp_path, monkeypatch, no_drawing):
    material = gather(RELEASED)
    material.records.plan["machine"]["real_cores"] = 1
    material.records.plan["machine"]["cores_by_kind"] = [1, 1]
    assert not unequal_cores_note(material.records)
    for record in material.records.runs["as_is.serial"].values():
        record["unequal_cores"] = True
    monkeypatch.setattr("prl.report.command.gather", lambda _: replace(material, studies=material.studies[:1]))
    monkeypatch.setattr("prl.report.command.overview_blocks", lambda *_: [])
    monkeypatch.setattr("prl.report.command.verdict_data", lambda *_: {})
    monkeypatch.setattr("prl.report.command.amendments_of", lambda _: {})
    assert "void" in write_report(RELEASED, tmp_path, with_claims=False)
    assert all("void" in page.read_text() for page in [*tmp_path.rglob("*.md"), tmp_path / "report.html"])
    note = unequal_cores_note(material.records)
    assert note and all(note in page.read_text() for page in tmp_path.rglob("*.md"))


def test_a_page_names_a_profile_that_runs_its_study(reference):
    for name, profile in (("zoo", "full"), ("atari", "default")):
        (study,) = [study for study in reference.studies if study.name == name]
        assert f"PROFILE={profile} ONLY={name}" in render_markdown(build_page(reference, {}, study).shown)


def test_a_claim_that_is_refuted_in_only_one_case_names_the_undecided_one():
    material = gather(RELEASED)
    # The page withholds this verdict, so it is taken from the study's judge.
    _, hybrid = claims_of(material.study_of("D0.c6"), material.documents, material.records)
    undecided, refuted = hybrid.evidence
    assert re.search(f"refuted.*{refuted.where}.*undecided.*{undecided.where}", reason_cell(hybrid))
    assert reason_cell(replace(hybrid, evidence=(refuted,))) == NOTHING


def test_a_mode_that_leads_a_tie_is_not_called_the_fastest(reference):
    records = reference.records.as_measured("workers")
    ranking, *_ = _rankings(grid_of(records), records).values()
    *_, second, first = sorted(ranking.rows, key=lambda cell: ranking.rows[cell].to_target.value)
    labels = {first: "first", second: "second"}
    assert "fastest" in recommendation(records, replace(ranking, winner=first, tied=()), labels)
    assert "fastest" not in recommendation(records, replace(ranking, winner=first, tied=(second,)), labels)
