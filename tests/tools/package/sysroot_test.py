"""Tests which files a release takes from Debian. Prints the number of tests."""

import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "tools/package"))
import cni
from sysroot import ReleaseError


class Libraries(unittest.TestCase):
    def setUp(self):
        self.root = cni.host_root()
        self.root.path = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.root.database = self.root.path / "dpkg"
        directory = f"usr/lib/{self.root.architecture.triplet}"
        self.link, self.packaged, self.foreign = (self.root.path / directory / f"liba.so.6{end}" for end in ("", ".1", ".2"))
        self.link.parent.mkdir(parents=True)
        (self.root.database / "info").mkdir(parents=True)
        (self.root.database / "info/liba6.list").write_text(f"/{directory}/liba.so.6\n/{directory}/liba.so.6.1\n")
        self.foreign.touch()
        self.link.symlink_to(self.foreign.name)

    def test_a_newer_version_from_outside_debian_is_not_taken(self):
        self.packaged.touch()
        self.assertEqual(self.root.library("liba.so.6"), self.packaged)

    def test_it_is_rejected_if_the_packaged_version_is_missing(self):
        with self.assertRaisesRegex(ReleaseError, r"liba\.so\.6\.2 belongs to no Debian package"):
            self.root.packages_of({self.root.library("liba.so.6")})


if __name__ == "__main__":
    result = unittest.main(exit=False, verbosity=0).result
    print(result.testsRun)
    sys.exit(not result.wasSuccessful())
