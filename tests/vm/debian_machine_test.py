"""Tests the cache of root file systems. Prints the number of tests."""

import concurrent.futures
import pathlib
import sys
import tempfile
import threading
import unittest
import unittest.mock

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "fresh"))
import debian_machine


class BaseRoot(unittest.TestCase):
    def setUp(self):
        self.cache = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.create = self.enterContext(unittest.mock.patch("debian_machine.create_base"))

    def test_parallel_runs_create_it_once(self):
        started, may_finish = threading.Event(), threading.Event()
        self.create.side_effect = lambda _: (started.set(), may_finish.wait(60))
        with concurrent.futures.ThreadPoolExecutor() as pool:
            first = pool.submit(debian_machine.cached_base, self.cache)
            self.assertTrue(started.wait(60))
            second = pool.submit(debian_machine.cached_base, self.cache)
            concurrent.futures.wait([second], timeout=0.2)
            may_finish.set()
        self.assertEqual(first.result(), second.result())
        self.create.assert_called_once()

    def test_a_failed_creation_is_repeated(self):
        self.create.side_effect = OSError, None
        with self.assertRaises(OSError):
            debian_machine.cached_base(self.cache)
        debian_machine.cached_base(self.cache)
        self.assertEqual(self.create.call_count, 2)


if __name__ == "__main__":
    result = unittest.main(exit=False, verbosity=0).result
    print(result.testsRun)
    sys.exit(not result.wasSuccessful())
