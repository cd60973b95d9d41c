"""Tests tools/tables/problems.py. Prints the number of tests."""

import os
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "tools/tables"))

import problems  # noqa: E402

CATALOG = """
common_fixes = { check_disk = "Check the disk." }
titles = { hosts = "Hosts", store = "Store" }
[hosts.disk_slow]
reason = "DiskSlow"
cause = "Writes are slow."
fix = "check_disk"
"""
ENTRY = """
[store.quorum_lost]
reason = "QuorumLost"
cause = "No majority."
fix = 'Start the "down" members.'
grace = 3
warning = true
"""


class Problems(unittest.TestCase):
    def test_a_header_has_the_fields_of_its_entry(self):
        common, own = map(problems.header, problems.parse(CATALOG + ENTRY))
        self.assertIn('disk_slow{"DiskSlow", "Check the disk.", std::chrono::seconds(0), false};', common)
        self.assertIn(r'quorum_lost{"QuorumLost", "Start the \"down\" members.", std::chrono::seconds(3), true};', own)

    def test_a_change_touches_only_the_header_of_its_entry(self):
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        problems.write_headers(problems.parse(CATALOG), directory)
        os.utime(directory / "disk_slow.hpp", (0, 0))
        for text, names in ((CATALOG + ENTRY, ["disk_slow", "quorum_lost"]), (CATALOG, ["disk_slow"])):
            problems.write_headers(problems.parse(text), directory)
            self.assertEqual(sorted(path.stem for path in directory.iterdir()), names)
            self.assertEqual((directory / "disk_slow.hpp").stat().st_mtime, 0)

    def test_a_byte_order_mark_and_crlf_change_nothing(self):
        self.assertEqual(problems.parse("\ufeff" + CATALOG.replace("\n", "\r\n")), problems.parse(CATALOG))

    def test_an_error_names_the_entry(self):
        for old, new, message in (
            ("grace", "grase", "store.quorum_lost.*grase"),
            ("cause", "#", "store.quorum_lost.*cause"),
            ("'Start the \"down\" members.'", '"check_dsik"', "store.quorum_lost.*check_dsik"),
            ("true", '"false"', "store.quorum_lost: warning must have the type bool"),
            ("quorum_lost", "quorum-lost", "store.quorum-lost.*identifier"),
            ("store.", "stor.", "titles. has no section stor"),
            ("QuorumLost", "quorum lost", "store.quorum_lost.*CamelCase"),
            ("quorum_lost", "disk_slow", "store.disk_slow: another section"),
        ):
            self.assertRaisesRegex(ValueError, message, problems.parse, CATALOG + ENTRY.replace(old, new))


if __name__ == "__main__":
    result = unittest.main(exit=False, verbosity=0).result
    print(result.testsRun)
    sys.exit(0 if result.wasSuccessful() else 1)
