import re
import subprocess

from program import PRL, read_json, run


def test_the_example_ends_with_the_parameters_of_prl_train(tmp_path):
    printed = subprocess.run([PRL.with_name("ppo_from_parts")], capture_output=True, text=True, check=True).stdout
    run(["train", "--env", "CartPole-v1", "--preset", "fast", "--rounds", "10", "--record", "record.json"], tmp_path)
    digest = read_json(tmp_path / "record.json")["parameters_digest"]
    assert re.findall(r"^\S.*: (\w+)$", printed, re.MULTILINE) == [digest] * 3
