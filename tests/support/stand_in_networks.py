"""The modules of user_networks.py, for an interpreter that has the stand-in for a GPU as its device cuda.

`import torch` looks for devices only once, so start the interpreter with stand_in.python_with_stand_in().
"""

import torch
from user_networks import for_parts as for_parts
from user_networks import mlp as mlp

# A torch for CPUs has no bindings behind these functions.
torch.cuda._lazy_init = lambda: None
torch.cuda.is_available = lambda: True
torch.cuda.synchronize = lambda: None
torch.cuda.max_memory_reserved = lambda: 4096
