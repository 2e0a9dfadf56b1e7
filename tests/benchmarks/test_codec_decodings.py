"""The benchmark of codecs tells the model of an exchange how often a member decodes."""

from program import PRL

from experiments.programs.codec_costs import costs_of, measure, program_of


def test_only_the_sum_is_decoded_where_encoded_gradients_can_be_added():
    expected = {"random-k:0.01": 1, "power-sgd:1": 1, "top-k:0.01": 2, "int8": 2}
    costs = costs_of(measure(program_of(PRL), ",".join(expected), "10000"))
    assert {codec: cost["10000"]["decodings"] for codec, cost in costs.items()} == expected
