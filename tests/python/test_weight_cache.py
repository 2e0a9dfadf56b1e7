"""DQN's passes get the weights that they ask for, with one upload for each set of weights."""

import itertools

import pytest


@pytest.mark.parametrize("passes", sorted(set(itertools.permutations(["online", "online", "target"]))))
def test_an_update_uploads_its_weights_once(passes):
    torch = pytest.importorskip("torch")
    from prl.env_host.network.weight_cache import WeightCache

    shared = torch.zeros(5)
    cache = WeightCache(shared, torch.device("cpu"))
    updates = 12
    copies = set()
    for update in range(updates):
        weights = {"online": update + 1.0, "target": -1.0}
        for name in passes:
            shared[-1] = weights[name]
            copy = cache.on_device(shared)
            assert torch.equal(copy, shared)
            # PyTorch raises a tensor's version at each write.
            copies.add((copy.data_ptr(), copy._version))
    assert len(copies) == updates + 1
