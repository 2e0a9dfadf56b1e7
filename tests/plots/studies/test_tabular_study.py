"""The derived estimates and the tables of tabular Q-learning."""

from study_runs import stored_with


def test_a_parallel_run_with_another_table_is_counted(reference):
    study = reference.studies["tabular"]
    assert study.by_id("differing_tables:bits").value == 0
    other = [{**run, "values_digest": "0"} for run in study.runs("bits-threads-4")]
    assert (
        stored_with(reference, "tabular", {"tabular.bits-threads-4": other}).by_id("differing_tables:bits").value == 1
    )


def test_the_tables_have_each_measured_configuration_once(reference):
    study = reference.studies["tabular"]
    measured = [cell for cell in study.cells if study.runs(cell) and ".bits-" not in cell]
    assert sum(len(study.item(name).rows) for name in ("speed", "errors", "agents")) == len(measured)
