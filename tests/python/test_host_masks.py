"""A mask that cannot be followed is refused."""

import numpy as np
import pytest
from gymnasium.vector import SyncVectorEnv
from hosted import Drawing, play
from wrapped_envs import Unannounced

from prl.env_host.batch import Batch
from prl.env_host.errors import ContractError
from prl.env_host.setting import Setting
from prl.env_host.vector_batch import VectorBatch

pytestmark = pytest.mark.usefixtures("warned")


class Masking(Drawing):
    """Gives `mask` after that many steps, and otherwise a sound one."""

    def __init__(self, mask, at):
        super().__init__()
        self.mask, self.at = mask, at

    def action_masks(self):
        return self.mask if self.steps == self.at else [1, 0]


def batch_of(make, vector, setting):
    return VectorBatch(SyncVectorEnv([make]), setting, None) if vector else Batch([make()], setting)


@pytest.mark.parametrize("vector", [False, True])
@pytest.mark.parametrize("mask", [[0, 0], [0, -np.inf], [1, 1, 1], None])
def test_an_unusable_mask_is_refused_unless_the_episode_has_ended(mask, vector):
    for at in (0, 3):
        with pytest.raises(ContractError, match="mask"):
            play(batch_of(lambda at=at: Masking(mask, at), vector, Setting(masks="auto")))
    play(batch_of(lambda: Masking(mask, 10), vector, Setting(masks="auto")))


@pytest.mark.parametrize("vector", [False, True])
def test_a_mask_that_reset_lacks_is_refused_unless_masks_are_off(vector):
    with pytest.raises(ContractError, match="reset"):
        play(batch_of(lambda: Unannounced(5), vector, Setting(watch_for_masks=True)))
    play(batch_of(lambda: Unannounced(5), vector, Setting()))
