"""The random numbers from which tests draw their faults and workloads. The seed is fixed, so that a
run finds only what the change has broken. `scripts/test-full` passes a fresh one."""

import os
import random

SEED = int(os.environ.get("CONCLAVE_SEED", "1"))
dice = random.Random(SEED)
