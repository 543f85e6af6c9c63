# SPDX-License-Identifier: GPL-2.0-or-later
"""Rebuilds and second sites on one node."""

import os
import pathlib
import re
import subprocess

import pytest

import certificates
from paths import PROGRAMS
from supervisord.backup import one_node
from supervisord.backup.cases import BehindProxy, Case, admin
from supervisord.backup.contents import content, pullable_tags, push
from supervisord.backup.one_node import CONFIG_YML, REGHA_CONF, shell
from supervisord.gc import pretended, real

pytestmark = [pytest.mark.isolated("pid"), pytest.mark.sanitized]

NAME, OTHER_VIP = "registry.example.org", "192.0.2.101"
CA, CERTIFICATE = REGHA_CONF.with_name("ca.crt"), CONFIG_YML.with_name("tls.crt")


@pytest.fixture(scope="module", autouse=True)
def node(build):
    real.is_installed("garage")  # The first call may need the network.
    one_node.enter()


def edit(path, old, new):
    assert old in path.read_text()
    path.write_text(path.read_text().replace(old, new, 1))


def setup(*words, **options):
    return one_node.run(PROGRAMS / "regha-setup", "--yes", *words, **options)


def verifies(*options):
    words = ["openssl", "verify", "-CAfile", CA, *options, CERTIFICATE]
    return subprocess.run(words, capture_output=True, check=False).returncode == 0


def switch_site(leaving, entering):
    """Puts this node's configuration aside, and takes that of another site. A new site has none."""
    shell(f"""tar -C / -cf /run/{leaving}.tar etc/regha etc/docker/registry; rm -r /etc/regha /etc/docker/registry
        if [ -e /run/{entering}.tar ]; then tar -C / -xf /run/{entering}.tar; fi""")


def secure(*words):
    setup("--login", "alice", *words)
    admin("user", "enable-roles")


def use_certbot(age_days=1):
    shell(certificates.aged_script(f"DNS:{NAME}", age_days, "/run/own"))
    shell("echo token >/run/dns.ini")
    admin("certificate", "install", "/run/own.crt", "/run/own.key", "--force")
    admin("certificate", "certbot", "--name", NAME, "--authenticator", "dns-ovh", "--credentials", "/run/dns.ini")


def use_rejected_rules():
    """Returns a directory with programs whose nginx rejects all rules."""
    secure("--public-name", NAME)
    admin("user", "enable-roles", "--node-proxy", "--force")
    edit(REGHA_CONF, "config =", "proxy_rules = true; config =")
    shell(rf"""mkdir -p /etc/regha/proxy /run/programs; echo 'typo;' >/etc/regha/proxy/rules.conf; cd /run/programs
        ln -sf {PROGRAMS}/* .; cp --remove-destination {PROGRAMS}/regha-admin {PROGRAMS}/regha-setup .
        printf '#!/bin/sh\necho "nginx: unknown $(cat $2)"; exit 1' >proxy-control; chmod 755 proxy-control""")
    admin("init")
    return pathlib.Path("/run/programs")


def certbot_files():
    return {path.suffix: (path.read_text(), path.stat().st_mode) for path in REGHA_CONF.parent.glob("certbot/*")}


def users():
    return {line for line in CONFIG_YML.with_name("htpasswd").read_text().splitlines() if "regha-probe" not in line}


class Recovery(Case):
    def setUp(self):
        super().setUp()
        push(self.store, "v1")
        self.give_to_registry()
        self.tags = pullable_tags(self.store)

    def rebuild(self, *words, source=None, **options):
        return setup("--restore", source or self.location, *words, stdin=self.recovery_key, **options)

    def check_refusal(self, cause, *words):
        self.assertIn(cause, self.rebuild(*words, status=1)["error"])
        self.assertFalse(REGHA_CONF.exists())


class Rebuilds(Recovery):
    def test_rejected_rules_can_be_left_out(self):
        words = use_rejected_rules() / "regha-setup", "--yes", "--restore", self.location
        admin("backup")
        one_node.erase()
        self.assertIn("unknown typo", one_node.run(*words, "--dry-run", stdin=self.recovery_key)["output"])
        self.assertIn("unknown typo", one_node.run(*words, stdin=self.recovery_key, status=1)["error"])
        edit(REGHA_CONF, "proxy_rules = true;", "")
        setup("--shared-config")
        self.assertTrue(REGHA_CONF.with_name("shared").exists())

    def test_renewal_survives(self):
        use_certbot()
        files = certbot_files()
        admin("backup")
        one_node.erase()
        self.rebuild()
        self.assertEqual(certbot_files(), files)
        self.assertIn("domains in /etc/regha/certbot/", setup("--public-name", "new.example.org", status=1)["error"])

    def test_restore_uses_the_source_and_snapshot_of_setup(self):
        good = admin("backup")["snapshot"]
        push(self.store, "v1")
        admin("backup")
        copy, store = self.new_directory().root, self.new_directory()
        shell(f"mv {self.location}/docker {copy}")
        one_node.erase()
        output = self.rebuild("--snapshot", good, "--directory", store.root, source=copy)["output"]
        self.assertIn(f"will keep its images in {store.root}.", output)
        self.assertNotIn("already has images", output)
        self.assertEqual(admin("restore")["snapshot"], good)
        self.assertEqual(pullable_tags(store), self.tags)
        self.assertIn("has the newer snapshot", admin("restore")["output"])
        self.refuses("the rebuild is not finished", "backup", status=6)

    def test_default_snapshot_applies_until_it_is_restored(self):
        first = admin("backup")["snapshot"]
        push(self.store, "v2")
        later = admin("backup")["snapshot"]
        shell(f"mv {self.list_path(later)} /run/later")
        one_node.erase()
        self.rebuild("--directory", self.new_directory().root)
        shell(f"mv /run/later {self.list_path(later)}")
        for words, snapshot in ((["--dry-run"], first), (["a/b:v1"], first), ([], first), ([], later)):
            self.assertEqual(admin("restore", *words)["snapshot"], snapshot)

    def test_storage_with_images_needs_confirmation(self):
        admin("backup")
        one_node.erase()
        result = one_node.run(PROGRAMS / "regha-setup", "--restore", self.location, stdin=self.recovery_key, status=1)
        self.assertIn("Use this storage anyway? [y/N]", result["output"])
        self.assertFalse(REGHA_CONF.exists())
        self.assertIn(f"Warning: {self.store.root} already has images", self.rebuild()["output"])

    def test_list_without_its_mac_counts_as_altered(self):
        admin("backup")
        self.redate(name := admin("backup")["snapshot"], name)
        self.assertEqual([row["state"] for row in admin("backup", "list")["snapshots"]], ["damaged", "complete"])
        self.assertIn("was altered", self.refuses("damaged", "backup", "check")["output"])
        self.refuses("was altered", "restore", status=6)
        one_node.erase()
        self.check_refusal("was altered or renamed, or has no MAC")

    def test_only_list_without_its_mac_needs_its_full_name(self):
        self.redate(name := admin("backup")["snapshot"], name)
        one_node.erase()
        self.check_refusal("has no MAC")
        self.rebuild("--snapshot", name, "--dry-run")

    def test_altered_snapshot_needs_its_full_name(self):
        self.rewrite_list(name := admin("backup")["snapshot"], lambda text: text.replace(" v1 ", " v2 "))
        one_node.erase()
        self.check_refusal("was altered")
        self.assertIn("was altered", self.rebuild("--snapshot", name, "--dry-run")["output"])

    def test_constrained_ca_stays_in_another_subnet(self):
        setup("--public-name", NAME)
        edit(REGHA_CONF, "registries =", 'policy = { gateway = "198.51.100.1"; };\nregistries =')
        admin("backup")
        ca = CA.read_text()
        one_node.erase()
        self.rebuild("--vip", OTHER_VIP)
        self.assertNotIn("gateway", REGHA_CONF.read_text())
        self.assertEqual(CA.read_text(), ca)
        self.assertTrue(verifies("-verify_hostname", NAME))
        self.assertEqual(admin("certificate", "show")["names"], [NAME])  # Else a renewal demands the new VIP.

    def test_ca_for_only_the_former_vip_is_replaced(self):
        setup("--tls")
        admin("backup")
        one_node.erase()
        self.assertIn("gets a new one", self.rebuild("--vip", OTHER_VIP)["output"])
        self.assertTrue(verifies("-verify_ip", OTHER_VIP))


class Drills(Recovery):
    def test_expired_certificate_is_replaced_without_certbot(self):
        use_certbot(age_days=100)
        admin("backup")
        one_node.erase()
        result = self.rebuild("--drill", "--vip", OTHER_VIP, "--directory", self.new_directory().root)
        self.assertIn("the saved certificate expired", result["output"])
        self.assertTrue(verifies("-verify_hostname", NAME))
        self.assertEqual(certbot_files(), {})
        certificate = CERTIFICATE.read_text()
        self.assertFalse(admin("certificate", "renew", "--rehearse")["changed"])
        self.assertEqual(CERTIFICATE.read_text(), certificate)
        admin("restore")

    def test_drill_shares_nothing_with_production(self):
        admin("backup")
        own = ("--drill", "--vip", OTHER_VIP, "--directory", self.new_directory().root)
        self.assertIn("without a configured registry", self.rebuild(*own, status=1)["error"])
        one_node.erase()
        push(used := self.new_directory(), "v1")
        self.check_refusal("of its own", "--drill")
        for cause, *words in (
            ("another --vip", "--vip", "192.0.2.100"),
            ("another --vrid", "--vrid", "051"),
            ("another --directory", "--directory", self.store.root),
            ("another --directory", "--directory", self.location / "drill"),
            ("an empty --directory", "--directory", used.root),
            ("one node", "--nodes", "192.0.2.11,192.0.2.12"),
        ):
            self.check_refusal(cause, *own, *words)

    def test_incomplete_snapshot_fails(self):
        self.store.remove(pretended.data(push(self.store, "v2")[1]))
        self.refuses("damaged", "backup")
        one_node.erase()
        self.rebuild("--drill", "--vip", OTHER_VIP, "--directory", self.new_directory().root)
        self.refuses("the drill has failed", "restore")


class Takeovers(Recovery):
    def test_key_stays_and_the_former_cluster_is_locked_out(self):
        self.keep(365)
        admin("backup")
        switch_site("former", "new")
        one_node.configure(self.store.yaml)
        words = ("backup", "init", self.location, "--key-stdin")
        self.refuses("no backup with this recovery key", *words, stdin="ab" * 32, status=6)
        self.assertNotIn("recovery_key", admin(*words, stdin=self.recovery_key))
        self.assertIn("keep = 365;", REGHA_CONF.read_text())
        self.assertFalse(admin(*words, stdin=self.recovery_key)["changed"])
        admin("backup")
        self.assertEqual([row["authenticated"] for row in admin("backup", "list")["snapshots"]], ["yes", "yes"])
        admin("backup", "check", "--key-stdin", stdin=self.recovery_key)
        switch_site("new", "former")
        self.refuses("another cluster", "backup", status=6)
        REGHA_CONF.write_text(REGHA_CONF.read_text().replace("keep = 365;", "keep = 3;"))
        admin(*words, stdin=self.recovery_key)
        self.assertIn("keep = 365;", REGHA_CONF.read_text())


class TwoSites(Recovery):
    def become_second_site(self):
        admin("backup")
        switch_site("main", "second")
        self.mirror = self.new_store()
        one_node.configure(self.mirror.yaml)
        edit(REGHA_CONF, "192.0.2.100", OTHER_VIP)
        admin("backup", "follow", self.location)

    def promote(self, *words, **options):
        return admin("backup", "promote", "--key-stdin", *words, stdin=self.recovery_key, **options)


class Caches(TwoSites):
    CONFIG, LOGIN = CONFIG_YML.with_name("hub-cache.yml"), CONFIG_YML.with_name("hub-upstream.json")

    def setUp(self):
        """`cache add` needs reghad, so this writes its files."""
        super().setUp()
        self.LOGIN.write_text("{}")
        self.CONFIG.write_text(
            f"version: 0.1\nstorage:\n  redirect: {{disable: true}}\n"
            f"  filesystem: {{rootdirectory: {self.store.root}/regha-cache-hub}}\n"
            "http: {addr: ':5003'}\nproxy: {remoteurl: 'https://192.0.2.5', ttl: 0s}\n"
        )
        entry = f"""name = "hub"; config = "{self.CONFIG}"; cache_size_mib = 9; gc = {{ every = "1m"; }};
            command = ( "/bin/true" ); files = ( "{self.LOGIN}" );"""
        REGHA_CONF.write_text(REGHA_CONF.read_text().rpartition(")")[0] + f", {{ {entry} }} );\n")

    def test_cache_follows_a_rebuild_but_no_drill(self):
        admin("backup")
        one_node.erase()
        self.rebuild("--drill", "--vip", OTHER_VIP, "--directory", self.new_directory().root)
        self.assertFalse(self.LOGIN.exists() or "hub" in REGHA_CONF.read_text())
        one_node.erase()
        self.rebuild("--directory", root := self.new_directory().root)
        self.assertIn(f"{root}/regha-cache-hub", self.CONFIG.read_text())

    def test_promotion_takes_no_cache(self):
        self.become_second_site()
        self.promote("--all-settings", "--confirm")
        self.assertFalse(self.LOGIN.exists() or "hub" in REGHA_CONF.read_text())


class Promotions(TwoSites):
    def test_rejected_rules_and_own_certbot_are_reported(self):
        words = use_rejected_rules() / "regha-admin", "backup", "promote", "--key-stdin", "--all-settings"
        self.become_second_site()
        use_certbot()
        for options in (["--dry-run"], []):
            self.assertIn("unknown typo", one_node.run(*words, *options, stdin=self.recovery_key, status=1)["error"])
        self.assertIn("keeps its own certbot settings", self.promote()["output"])

    def test_each_setting_is_carried_or_listed(self):
        hook = REGHA_CONF.with_name("notify")
        secure("--public-name", NAME)
        use_certbot()
        shell(f"echo '#!/bin/sh' >{hook}; chmod 755 {hook}")
        edit(REGHA_CONF, "config =", f'on_transition = ( "{hook}" ); gc = {{ untagged = "72h"; }}; config =')
        webhook = "{name: ci, url: 'http://127.0.0.1:9', headers: {Authorization: [hunter22]}}"
        edit(CONFIG_YML, "http:\n", f"notifications:\n  endpoints: [{webhook}]\nhttp:\n")
        files = certbot_files()
        self.become_second_site()
        edit(REGHA_CONF, "vrid = 51;", 'vrid = 52; advert_interval = "2s";')
        edit(REGHA_CONF, "config =", 'stall_timeout = "77s"; config =')
        keys = [f"registries[registry].{key}" for key in ("on_transition", "stall_timeout")]
        keys += ["virtual_routers[vr52].advert_interval", "config.yml[registry].notifications.endpoints", str(hook)]

        result = self.promote()
        self.assertEqual(certbot_files(), files)
        self.assertCountEqual(result["not_carried"], keys)
        self.assertIn('gc.untagged (main site: "72h")', result["output"])
        self.assertFalse(hook.exists())

        result = self.promote("--all-settings", "--confirm")
        self.assertCountEqual(result["carried"], keys)
        self.assertNotIn("hunter22", result["output"])
        self.assertIn("hunter22", CONFIG_YML.read_text())
        self.assertIn(str(self.mirror.root), CONFIG_YML.read_text())
        self.assertTrue(os.access(hook, os.X_OK))
        self.assertIn(OTHER_VIP, REGHA_CONF.read_text())
        self.assertNotRegex(REGHA_CONF.read_text(), "untagged|stall_timeout")
        self.assertEqual(self.promote("--all-settings", "--confirm")["carried"], [])

    def test_all_settings_include_a_token_server(self):
        use_certbot()
        shell(f"cp /run/own.crt {(bundle := CONFIG_YML.with_name('sso.crt'))}")
        token = f"{{realm: 'https://127.0.0.1:9/token', service: a, issuer: b, rootcertbundle: {bundle}}}"
        edit(CONFIG_YML, "http:\n", f"auth:\n  token: {token}\nhttp:\n")
        self.become_second_site()
        secure("--tls")
        self.promote("--all-settings")
        self.assertIn("127.0.0.1:9/token", CONFIG_YML.read_text())
        self.assertNotRegex(CONFIG_YML.read_text(), "htpasswd|readonly")
        self.assertTrue(bundle.exists())

    def test_site_gets_the_name_certificate_and_users_without_the_backup(self):
        secure("--public-name", NAME)
        admin("user", "add", "bob", "--role", "pull")
        edit(REGHA_CONF, "config =", 'anonymous_repositories = ( "public/*", "base" ); config =')
        ca, main_users = CA.read_text(), users()
        self.become_second_site()
        setup("--tls", "--login", "carol")
        self.refuses("key is wrong", "backup", "promote", "--key-stdin", stdin="ab" * 32)
        self.promote("--dry-run")
        admin("backup")
        shell(f"rm -r {self.location}/docker")
        result = self.promote()
        self.assertEqual(result["users"], ["alice", "bob"])
        self.assertRegex(result["output"], r"which is 0 h \d+ min old")
        self.assertEqual((CA.read_text(), users()), (ca, main_users))
        self.assertIn(f"https://{NAME}:5002/", CONFIG_YML.read_text())
        self.assertRegex(REGHA_CONF.read_text(), r'"public/\*",\s*"base"')
        search = ["grep", "-rq", self.recovery_key, "/etc/regha", "/etc/docker", "/run/regha", "/var/lib"]
        self.assertEqual(subprocess.run(search, check=False).returncode, 1)
        admin("certificate", "renew")
        self.assertTrue(verifies("-verify_hostname", NAME))
        self.assertFalse(self.promote()["changed"])

    def test_own_certificate_can_follow_a_promotion_without_the_key(self):
        shell(f"""openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test \\
            -addext subjectAltName=DNS:{NAME} -keyout /run/own.key -out /run/own.crt 2>/dev/null""")
        setup("--certificate", "/run/own.crt", "--certificate-key", "/run/own.key", "--port", "5443")
        certificate = CERTIFICATE.read_text()
        self.become_second_site()
        shell(f"rm -r {self.mirror.tree}/regha/baseline")  # as after an upgrade from 0.3.0
        admin("backup", "--if-due")
        self.assertIn("--confirm --key-stdin", admin("backup", "promote")["output"])
        setup("--move", "--directory", self.new_directory().root)
        self.assertIn("setup --port 5443", self.promote("--confirm")["output"])
        self.assertEqual(CERTIFICATE.read_text(), certificate)

    def test_ca_for_only_the_other_vip_is_not_taken(self):
        secure("--tls")
        self.become_second_site()
        setup("--tls")
        own = CA.read_text()
        self.assertIn("keeps its certificate", self.promote()["output"])
        self.assertEqual(CA.read_text(), own)

    def test_allowed_networks_come_with_the_users(self):
        secure()
        edit(REGHA_CONF, "config =", "allowed_networks = ( ); config =")
        self.become_second_site()
        self.assertNotIn("allowed_networks", REGHA_CONF.read_text())
        self.promote()
        self.assertIn("allowed_networks = ( );", REGHA_CONF.read_text())
        edit(REGHA_CONF, "allowed_networks = ( )", 'allowed_networks = ( "10.0.0.0/8" )')
        self.promote("--confirm", "--all-settings")
        self.assertIn("10.0.0.0/8", REGHA_CONF.read_text())

    def test_renamed_snapshot_needs_force(self):
        secure()
        self.become_second_site()
        (copy,) = (self.mirror.tree / "regha/baseline").iterdir()
        copy.rename(copy.with_name("20990101T000000Z"))
        self.assertIn("--force accepts it", self.promote(status=6)["error"])
        self.assertEqual(self.promote("--force")["users"], ["alice"])

    def test_users_are_the_newest_even_if_an_image_is_damaged(self):
        self.become_second_site()
        switch_site("second", "main")
        admin("user", "add", "bob", "--role", "admin")
        layer = push(self.store, "v2")[1]
        admin("backup")
        self.archive.remove(pretended.data(layer))
        switch_site("main", "second")
        self.refuses("is damaged", "backup")
        self.assertEqual(self.promote()["users"], ["bob"])


class WayBack(TwoSites):
    def push_to(self, store, *tags):
        digests = {tag: push(store, tag)[0] for tag in tags}
        shell(f"chown -R docker-registry {store.root}")
        return digests

    def take_over(self, **options):
        return admin("backup", "init", self.location, "--key-stdin", stdin=self.recovery_key, **options)

    def test_pushes_of_both_sites_are_kept(self):
        self.push_to(self.store, "saved", "main", "second", "both")
        self.become_second_site()
        for cycle in range(2):
            switch_site("second", "main")
            saved = self.push_to(self.store, "saved")
            admin("backup")
            unsaved = self.push_to(self.store, "main", "both", f"main{cycle}")
            switch_site("main", "second")
            self.promote()
            pushed = self.push_to(self.mirror, "second", "both", f"second{cycle}")
            self.assertEqual(admin("restore", "--merge", "--from", self.location)["restored"], ["a/b:saved"])
            self.take_over()
            admin("backup")
            switch_site("second", "main")
            self.assertIn("is not demoted", admin("restore", "--merge")["output"])
            switch_site("main", "second")
            admin("backup", "demote")
            admin("backup", "demote")
            self.assertIn("readonly", CONFIG_YML.read_text())

            switch_site("second", "main")
            self.assertIn("restore --merge", self.take_over(status=6)["error"])
            for words in (("--dry-run",), ()):
                self.assertEqual(admin("restore", "--merge", *words)["conflict"], ["a/b:both"])
            self.tags |= saved | pushed | unsaved
            self.assertEqual(pullable_tags(self.store), self.tags)
            self.assertIn(pretended.revision(pushed["both"]), self.store.keys())
            self.take_over()
            admin("backup")
            switch_site("main", "second")
            self.assertNotIn("deleted", admin("backup", "--if-due"))
            self.assertEqual(pullable_tags(self.mirror), self.tags)

    def test_early_merge_and_failed_demotion_lose_nothing(self):
        self.become_second_site()
        self.promote()
        self.take_over()
        pushed = self.push_to(self.mirror, "v1")
        admin("backup")
        switch_site("second", "main")
        self.refuses("another cluster", "backup", "demote", status=6)
        self.assertIn("is not demoted", admin("restore", "--merge")["output"])

        switch_site("main", "second")
        pushed |= self.push_to(self.mirror, "late")
        manifest = self.mirror.tree / pretended.data(pushed["late"])
        intact = manifest.read_text()
        manifest.write_text("cut")
        self.refuses("lacks the damaged images", "backup", "demote")
        self.refuses("does not follow", "backup", "--if-due", status=6)
        manifest.write_text(intact)
        admin("backup", "demote")
        switch_site("second", "main")
        self.assertNotIn("conflict", admin("restore", "--merge"))
        self.assertEqual(pullable_tags(self.store), pushed)
        one_node.erase()
        self.rebuild("--directory", self.new_directory().root)
        self.assertNotRegex(CONFIG_YML.read_text() + REGHA_CONF.read_text(), "readonly|follow")


class RebuildsFromBuckets(BehindProxy, Recovery):
    def test_new_keys_of_the_backup_are_remembered(self):
        admin("backup")
        one_node.erase()
        self.assertRegex(self.rebuild()["output"], f"s3://{self.store.name}/a/prefix already has images")
        edit(pathlib.Path("/etc/regha/backup/registry.yml"), "secretkey: ", "secretkey: former")
        self.location.unlink()
        admin("restore")
        self.assertEqual(os.stat("/etc/regha/backup/registry.rebuild.yml").st_mode & 0o777, 0o600)

    def test_created_garage_needs_three_nodes(self):
        group = f'store = {{ kind = "garage"; consistent = true; managed_directory = "{self.new_directory().root}"; }};'
        edit(REGHA_CONF, "config =", f"{group} config =")
        admin("backup")
        one_node.erase()
        self.check_refusal("--directory", "--nodes", "192.0.2.11")
        self.rebuild("--nodes", "192.0.2.11", "--directory", (store := self.new_directory()).root)
        admin("restore")
        self.assertEqual(pullable_tags(store), self.tags)

    def test_drill_only_reads_and_fails_without_a_layer(self):
        layer = push(self.store, "v2")[1]
        secure("--public-name", NAME)
        edit(CONFIG_YML, "http:\n", "notifications:\n  endpoints: [{name: ci, url: 'http://127.0.0.1:1/'}]\nhttp:\n")
        admin("backup")
        self.archive.remove(pretended.data(layer))
        before, main_users, methods, store = content(self.store), users(), set(), self.new_directory()
        self.proxy.choose_fault = lambda method, _: methods.add(method)
        one_node.erase()
        self.rebuild("--drill", "--vip", OTHER_VIP, "--directory", store.root)
        self.assertNotRegex(CONFIG_YML.read_text(), "s3:|notifications")
        self.assertEqual((users(), re.findall(r"vrid = (\d+)", REGHA_CONF.read_text())), (main_users, ["255"]))
        self.assertIn("a/b:v2", self.refuses("are damaged", "restore")["damaged"])
        self.assertEqual(pullable_tags(store), self.tags)
        self.refuses("is damaged", "backup", "check")
        for words in ((), ("prune",), ("init", "--force", self.location), ("follow", "--confirm", self.location)):
            self.refuses("a drill only reads", "backup", *words, status=6)
        self.assertEqual((methods - {"HEAD"}, content(self.store)), ({"GET"}, before))
