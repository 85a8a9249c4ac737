"""The README's figures are those of the performance page, and the benchmark states them fairly."""

import pathlib
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "bench"))

from main_job.figures import ROWS, Sample, cell_of, parse_dnsperf, parse_wrk
from modes import pages

WRK = """  400 requests in 2.00s, 1.00MB read
  Socket errors: connect 0, read 100, write 0, timeout 7
  Non-2xx or 3xx responses: 150
Requests/sec:    200.00
"""
DNSPERF = """  Queries completed:    400 (80.00%)
  Queries lost:         100 (20.00%)
  Response codes:       NOERROR 250 (62.50%), SERVFAIL 150 (37.50%)
  Queries per second:   200.000000
"""


def table_of(page: pathlib.Path) -> list[str]:
    text = page.read_text(encoding="utf-8")
    return text[text.index("| through agents,"):].partition("\n\n")[0].splitlines()


class FiguresTest(unittest.TestCase):
    def test_the_readme_has_only_rows_of_the_page(self) -> None:
        self.assertEqual(set(table_of(pages.README)) - set(table_of(pages.PERFORMANCE)), set())

    def test_the_page_has_every_row_of_the_benchmark(self) -> None:
        self.assertEqual([line.split("|")[1].strip() for line in table_of(pages.PERFORMANCE)[2:]],
                         [row.title for row in ROWS.values()])

    def test_failed_responses_are_no_throughput(self) -> None:
        for parse, report in [(parse_wrk, WRK), (parse_dnsperf, DNSPERF)]:
            self.assertEqual(parse(report), Sample(125, failed_share=0.5))
            self.assertRaises(OSError, parse, "")

    def test_a_cell_shows_limits_and_failures(self) -> None:
        limit = Sample(90, is_limited=True)
        for row, samples, cell in [
                ("election", [Sample(2), limit, Sample(1)], "2.0 s (1.0 to ≥ 90.0)"),
                ("election", [limit, limit, Sample(1)], "≥ 90.0 s (1.0 to ≥ 90.0)"),
                ("dns", [limit, Sample(100), Sample(110)], "≥ 100/s"),
                ("dns", [Sample(9, failed_share=0.5)], "9/s (up to 50 % failed; 1 of 3 rounds)")]:
            self.assertEqual(cell_of(ROWS[row], samples, rounds=3), cell)
        self.assertEqual(cell_of(ROWS["dns"], [], rounds=3), "failed")


if __name__ == "__main__":
    unittest.main()
