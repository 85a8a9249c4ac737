"""Counts that repeat on a busy machine. The clients use the codecs of the tests."""

import sys

from bench_servers import ROOT

sys.path.insert(0, str(ROOT / "tests" / "support"))
