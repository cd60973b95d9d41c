"""Saves a cluster backup and a volume repository of a release, for backup_formats_test.py. Needs root and restic.

PYTHONPATH=tests/support python3 -B tests/e2e/keep_backups.py --troupe BINARY --into tests/data/backups/COMMIT.tar.xz
"""

import argparse
import os
import pathlib
import tarfile

from backup_sites import Site
from hosts import Hosts
from run import NODE_SETTINGS, Bench


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--troupe", required=True)
    parser.add_argument("--into", required=True, type=pathlib.Path)
    parser.add_argument("--restored", action="store_true", help="Also save the backups of a second lineage")
    options = parser.parse_args()
    os.environ.update(NODE_SETTINGS)
    with Hosts(1) as hosts:
        site = Site(Bench(options.troupe, (None, None), hosts.home, None), hosts[0]).start()
        directory = pathlib.Path(site.host.data, "scheduled-backups")
        site.add_claim("files")
        site.run("volume", "backup", "--all")
        if options.restored:
            site.restore_cluster(directory).run("volume", "backup", "--all")
        site.stop()
        options.into.parent.mkdir(parents=True, exist_ok=True)
        with tarfile.open(options.into, "w:xz") as archive:
            archive.add(directory, ".")
    print(f"{options.into}: {options.into.stat().st_size} bytes")


if __name__ == "__main__":
    main()
