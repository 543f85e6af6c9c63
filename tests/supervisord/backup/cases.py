# SPDX-License-Identifier: GPL-2.0-or-later
"""Base classes for tests on the node of one_node.py. Each test begins with an empty store and a new backup."""

import contextlib
import hashlib
import os
import pathlib
import re
import shutil
import threading
import time
import unittest

import guide
from paths import BUILD, PROGRAMS
from supervisord.backup import one_node, unreliable
from supervisord.backup.contents import pullable_tags, push
from supervisord.backup.one_node import REGHA_CONF, shell
from supervisord.gc import intercept, real

RECOVER = guide.PAGE.with_name("regha-recover.7.md")


def admin(*words, **options):
    return one_node.run(PROGRAMS / "regha-admin", *words, **options)


def preload(name):
    options = os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"
    return {"LD_PRELOAD": str(BUILD / f"tests/lib{name}.so"), "ASAN_OPTIONS": options}


class Case(unittest.TestCase):
    """The registry's storage is `store`, and the backup at `location` is `archive`."""

    def setUp(self):
        self.store = self.new_store()
        one_node.configure(self.store.yaml)
        self.archive, self.location = self.new_archive()
        self.recovery_key = admin("backup", "init", self.location)["recovery_key"]

    def new_directory(self, size="1g"):
        root = self.enterContext(one_node.disk(size))
        shutil.chown(root, "docker-registry")
        store = real.Directory(root)
        store.root = root
        return store

    new_store = new_directory

    def new_archive(self):
        archive = self.new_directory()
        return archive, archive.root

    def give_to_registry(self):
        if isinstance(self.store, real.Directory):
            shell(f"chown -R docker-registry {self.store.root}")

    def restore(self, *words, **options):
        self.give_to_registry()
        return admin("restore", *words, **options)

    def lose_store(self, *arguments):
        self.store = self.new_store(*arguments)
        one_node.use_storage(self.store.yaml)

    def restore_elsewhere(self, *words, **options):
        store = self.new_directory()
        one_node.use_storage(store.yaml)
        admin("restore", *words, **options)
        one_node.use_storage(self.store.yaml)
        return store

    def refuses(self, cause, *words, status=1, **options):
        result = admin(*words, status=status, **options)
        self.assertIn(cause, result["error"])
        return result

    def list_path(self, name):
        return self.archive.tree / "regha/snapshots" / name

    def rewrite_list(self, name, edit, new_name=None):
        """Edits a list, and corrects its checksum."""
        body = edit(self.archive.get(f"regha/snapshots/{name}").decode().rpartition("end ")[0])
        self.archive.remove(f"regha/snapshots/{name}")
        checksum = hashlib.sha256(body.encode()).hexdigest()
        self.archive.put(f"regha/snapshots/{new_name or name}", f"{body}end {checksum}\n")

    def redate(self, name, new_name):
        """Makes it a list of release 0.3.0, whose only time is its name."""
        self.rewrite_list(name, lambda text: re.sub(r"(?m)^(damaged \d+) .*", r"\1", text), new_name)

    def configure_backup(self, keys):
        REGHA_CONF.write_text(re.sub(r"\bevery =", f"{keys} every =", REGHA_CONF.read_text(), count=1))

    def keep(self, count):
        """Keeps only the newest snapshots."""
        REGHA_CONF.write_text(re.sub(r"\bkeep(_daily|_weekly|_monthly)? = \d+; ", "", REGHA_CONF.read_text()))
        self.configure_backup(f"keep = {count}; keep_daily = 0; keep_weekly = 0; keep_monthly = 0;")

    def serve_hook(self, server, hook):
        server.hook = hook
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return server

    def intercept(self, hook):
        """Returns an environment in which `hook` runs before each write and deletion."""
        server = self.serve_hook(intercept.FileServer(f"/run/{os.urandom(8).hex()}", intercept.FileHandler), hook)
        os.chmod(server.server_address, 0o666)
        return preload("intercept") | {"INTERCEPT_SOCKET": server.server_address}


class InBuckets(Case):
    """The store and the backup are on different servers."""

    kinds = ("garage", "minio")

    @classmethod
    def setUpClass(cls):
        if not all(map(real.is_installed, cls.kinds)):
            raise unittest.SkipTest("needs Garage and MinIO")
        cls.servers = [cls.enterClassContext(real.stores_of(kind)) for kind in cls.kinds]

    def new_store(self):
        return self.servers[0]("/a/prefix")

    def describe(self, bucket):
        """Fills in the manual's file."""
        text, path = guide.blocks("Back up", "yaml", page=RECOVER)[0], pathlib.Path("/run/bucket.yml")
        path.write_text(
            re.sub(r"^    (\w+): .*", lambda key: re.search(f"    {key[1]}: .*", bucket.yaml)[0], text, flags=re.M)
        )
        return path

    def new_archive(self):
        archive = self.servers[1]()
        return archive, self.describe(archive)


class BehindProxy(InBuckets):
    """The backup's bucket is behind a proxy that injects faults."""

    kinds = ("garage", "garage")

    def new_archive(self):
        archive, path = super().new_archive()
        self.proxy = self.serve_hook(intercept.Proxy(("127.0.0.1", 0), unreliable.Handler), lambda *_: None)
        self.proxy.store, self.proxy.choose_fault = archive, lambda *_: None
        path.write_text(path.read_text().replace(f":{archive.minio.port}", f":{self.proxy.server_address[1]}"))
        return archive, path

    @contextlib.contextmanager
    def outage(self, fault, seconds, trigger):
        """All requests fail for a time, from the first one that matches `trigger`."""

        def choose_fault(method, target):
            if not ends and re.match(trigger, f"{method} {target}"):
                ends.append(time.monotonic() + seconds)
                return fault
            return fault if ends and time.monotonic() < ends[0] else None

        ends, self.proxy.choose_fault = [], choose_fault
        yield
        self.assertTrue(ends)

    def check_outage_is_survived(self, fault, seconds, size=32):
        push(self.store, "latest", size=size)
        tags = pullable_tags(self.store)
        with self.outage(fault, seconds, "PUT .*/data"):
            admin("backup")
        self.lose_store()
        with self.outage(fault, seconds, "GET .*/data"):
            self.restore()
        self.assertEqual(pullable_tags(self.store), tags)
