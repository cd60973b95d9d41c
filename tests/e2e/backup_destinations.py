"""A backup directory and a bucket with the same interface: their files, and the faults that they can have."""

import contextlib
import os
import pathlib
import shutil

from harness import expect, expect_equal
from scheduled_backup_test import s3_flags, s3_server


def run_inside(host, *command):
    """Runs a command in the host's mount namespace, so that no mount reaches the machine."""
    process = host.start(*command)
    expect(process.wait() == 0, process.text())


def with_flipped_bit(content):
    changed = bytearray(content)
    changed[len(changed) // 2] ^= 1
    return bytes(changed)


class Directory:
    """All hosts share it. The faults that need a mount affect only `host`."""

    def __init__(self, host):
        self.host, self.path = host, pathlib.Path(host.hosts.home, "share")
        self.path.mkdir()
        self.location = f"{self.path}/"

    def flags(self, host):
        return "--backup-dir", self.path

    def names(self):
        return sorted(os.path.relpath(f"{top}/{name}", self.path) for top, _, names in os.walk(self.path) for name in names)

    def files(self):
        return {name: (self.path / name).read_bytes() for name in self.names()}

    def write(self, name, content):
        (self.path / name).write_bytes(content)

    def remove(self, name):
        (self.path / name).unlink()

    @contextlib.contextmanager
    def missing(self):
        aside = self.path.rename(self.path.with_name("unmounted"))
        self.path.mkdir()
        yield
        expect_equal(list(self.path.iterdir()), [])
        aside.replace(self.path)

    @contextlib.contextmanager
    def read_only(self):
        run_inside(self.host, "mount", "-o", "bind,ro", self.path, self.path)
        yield
        run_inside(self.host, "umount", "--lazy", self.path)

    @contextlib.contextmanager
    def full(self, free_bytes):
        """Moves the files to a small file system, and afterwards back."""
        small = f"/proc/{self.host.pid}/root{self.path}"
        run_inside(self.host, "mount", "-t", "tmpfs", "-o", "size=64m", "share", self.path)
        shutil.copytree(self.path, small, dirs_exist_ok=True)
        run_inside(self.host, "mount", "-o", f"remount,size={shutil.disk_usage(small).used + free_bytes}", self.path)
        yield
        for name in self.names():
            self.remove(name)
        shutil.copytree(small, self.path, dirs_exist_ok=True)
        run_inside(self.host, "umount", "--lazy", self.path)


class Bucket:
    """Each host has a server on its loopback address, with the same objects. The faults affect only `host`."""

    folder = "lab/"

    def __init__(self, host, exit_stack):
        self.host, self.exit_stack, self.objects = host, exit_stack, {}
        self.server = self.start_server(host)
        self.location = f"s3:{self.server.url}/{self.folder}"

    def start_server(self, host):
        server = self.exit_stack.enter_context(s3_server(host))
        server.objects, server.page_size = self.objects, 10
        return server

    def flags(self, host):
        return s3_flags(self.server if host is self.host else self.start_server(host), host)

    def names(self):
        return [key.removeprefix(self.folder) for key in self.server.keys()]

    def files(self):
        return {name: self.objects[self.folder + name] for name in self.names()}

    def write(self, name, content):
        self.objects[self.folder + name] = content

    def remove(self, name):
        del self.objects[self.folder + name]

    @contextlib.contextmanager
    def missing(self):
        self.server.objects = {}
        yield
        expect_equal(self.server.keys(), [])
        self.server.objects = self.objects

    @contextlib.contextmanager
    def read_only(self):
        self.server.is_read_only = True
        yield
        self.server.is_read_only = False

    @contextlib.contextmanager
    def full(self, free_bytes):
        self.server.capacity = sum(map(len, self.objects.values())) + free_bytes
        yield
        self.server.capacity = None
