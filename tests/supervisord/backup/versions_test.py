# SPDX-License-Identifier: GPL-2.0-or-later
"""Which Distribution a node gets from setup, a rebuild and an upgrade."""

import itertools
import os
import pathlib
import shutil
import unittest

import pytest

import oci
import registry
import token_signer
from paths import PROGRAMS
from setup_machine import PRINT_JOIN_FILE
from supervisord.backup import one_node
from supervisord.backup.cases import admin
from supervisord.backup.one_node import CONFIG_YML, REGHA_CONF, shell
from supervisord.gc import pretended, real

pytestmark = [pytest.mark.isolated("pid"), pytest.mark.sanitized]

NEW_CLUSTER = ("--vip", "192.0.2.100", "--nodes", "n1=192.0.2.11")
S3 = "storage:\n  s3: {region: r, regionendpoint: 'http://127.0.0.1:1', bucket: images, accesskey: a, secretkey: b}\n"
# With /run/mirror, the package exists, and brings its example configuration.
APT_GET = f"""#!/bin/sh -e
case "$*" in *"install docker-registry")
    test -e /run/mirror
    ln -s /run/registry-2 {registry.PROGRAMS[2]}
    test -e {CONFIG_YML} || echo 'version: 0.1' >{CONFIG_YML}
esac
"""
SYSTEMCTL = '#!/bin/sh\ncase "$*" in *firewalld* | *docker-registry*) exit 1 ;; esac\n'


@pytest.fixture(scope="module", autouse=True)
def node(build):
    # The first calls need the network.
    registry.program(3)
    real.is_installed("garage")
    one_node.enter()
    make_programs_removable()


def setup(*words, **options):
    return one_node.run(PROGRAMS / "regha-setup", *words, "--yes", **options)


def upgrade(*words, **options):
    return admin("registry", "upgrade", *words, **options)


def make_programs_removable():
    shell(f"cp {registry.program(2)} /run/registry-2; ln -s {registry.program(3)} /run/registry-3")
    shell("""mkdir /run/upper /run/work
        mount -t overlay -o lowerdir=/usr,upperdir=/run/upper,workdir=/run/work usr /usr
        mkdir -p /usr/lib/regha; rm -f /usr/bin/registry""")


def install_only(*versions):
    for version, path in registry.PROGRAMS.items():
        pathlib.Path(path).unlink(missing_ok=True)
        if version in versions:
            os.symlink(f"/run/registry-{version}", path)


def configured_version():
    return 3 if registry.PROGRAMS[3] in REGHA_CONF.read_text() else 2


def configure_version_2(storage):
    one_node.configure(storage)
    REGHA_CONF.write_text(REGHA_CONF.read_text().replace("require_login = false;", registry.Registry(2).required_keys))


def add_settings(text):
    CONFIG_YML.write_text(CONFIG_YML.read_text() + text)


def push(store, tag):
    return store.image(store.layer("{}"), store.layer(tag), tag=tag)


def push_schema1(store, tag):
    layers = [{"blobSum": f"sha256:{store.layer(tag)}"}]
    return store.manifest({"schemaVersion": 1, "name": "a/b", "tag": tag, "fsLayers": layers, "history": []}, tag)


def pull_with_tokens(signers):
    """Runs the configured registry, and returns the status that each signer's token gets."""
    server = real.Server()
    environment = {"OTEL_TRACES_EXPORTER": "none", "REGISTRY_HTTP_ADDR": f"127.0.0.1:{server.port}"}

    def get(path, **headers):
        return real.send(server.port, "GET", path, None, {"Accept": real.ACCEPT, **headers}).status

    with server:
        argv = [registry.PROGRAMS[configured_version()], "serve", CONFIG_YML]
        server.spawn(argv, environment, pathlib.Path("/run/registry.log"), lambda: get("/v2/") == 401)
        return [get("/v2/a/b/manifests/v1", Authorization=f"Bearer {signer.sign('a/b')}") for signer in signers]


class Case(unittest.TestCase):
    def setUp(self):
        install_only(2, 3)
        self.root = self.new_directory()
        self.store = real.Directory(self.root)
        configure_version_2(self.store.yaml)

    def new_directory(self):
        root = self.enterContext(one_node.disk())
        shutil.chown(root, "docker-registry")
        return root

    def provide_apt(self, has_mirror):
        """Returns the environment of a machine with systemd and apt."""
        directory = self.new_directory()
        for name, text in (("apt-get", APT_GET), ("systemctl", SYSTEMCTL)):
            (directory / name).write_text(text)
            (directory / name).chmod(0o755)
        shell("mkdir -p /run/systemd/system" + "; touch /run/mirror" * has_mirror)
        self.addCleanup(shell, "rm -rf /run/systemd /run/mirror /etc/systemd/system/regha*")
        return {"PATH": f"{directory}:{os.environ['PATH']}"}


class Upgrades(Case):
    def check_refusal(self, cause, *words):
        before = REGHA_CONF.read_text(), CONFIG_YML.read_text()
        result = upgrade(*words, status=6)
        self.assertIn(cause, result["output"])
        self.assertEqual((REGHA_CONF.read_text(), CONFIG_YML.read_text()), before)
        return result

    def test_downgrade_restores_the_file(self):
        before = REGHA_CONF.read_text()
        self.assertTrue(upgrade("--dry-run")["changed"])
        self.assertEqual(configured_version(), 2)
        self.assertTrue(upgrade()["changed"])
        self.assertEqual(configured_version(), 3)
        self.assertFalse(upgrade()["changed"])
        admin("registry", "downgrade")
        self.assertEqual(REGHA_CONF.read_text(), before)

    def test_upgrade_names_the_option_for_build_caches(self):
        for words in (["--dry-run"], []):
            self.assertIn("image-manifest=true", upgrade(*words)["output"])
        self.assertNotIn("BuildKit", admin("registry", "downgrade")["output"])

    def test_own_store_keeps_its_memory_per_download(self):
        REGHA_CONF.write_text(
            REGHA_CONF.read_text().replace(" config = ", " store = { download_mib = 14; }; config = ")
        )
        upgrade()
        self.assertIn("download_mib = 14;", REGHA_CONF.read_text())

    def test_only_the_new_program_must_be_installed(self):
        install_only(2)
        self.check_refusal("regha-distribution", "--confirm", "--force")
        install_only(3)
        upgrade()
        self.assertIn("docker-registry", admin("registry", "downgrade", status=6)["error"])

    def test_container_command_is_not_replaced(self):
        REGHA_CONF.write_text(one_node.SETTINGS.replace("config =", 'command = ( "/bin/true", "run" ); config ='))
        self.check_refusal("a command of its own")

    def test_listed_images_are_those_that_only_version_2_serves(self):
        push(self.store, "modern")
        schema1, as_layer = push_schema1(self.store, "schema1"), push(self.store, "as-layer")
        self.store.remove(pretended.revision(as_layer))
        self.store.put(f"repositories/a/b/_layers/sha256/{as_layer}/link", f"sha256:{as_layer}")
        self.store.remove(pretended.revision(push(self.store, "deleted")))
        served = {}
        for version in (2, 3):
            with real.Registry(version, self.store.yaml, "/run") as server:
                tags = ("modern", "schema1", "as-layer", "deleted")
                served[version] = {f"a/b:{tag}" for tag in tags if not server.missing("a/b", tag)}
        self.assertEqual(served[2] - served[3], {"a/b:schema1", "a/b:as-layer"})
        index = self.store.index(schema1)
        expected = (served[2] - served[3]) | {f"a/b@sha256:{digest}" for digest in (schema1, index)}
        self.assertEqual(set(self.check_refusal("--confirm", "--force")["legacy"]), expected)
        upgrade("--confirm")
        self.assertEqual(set(upgrade("--dry-run")["legacy"]), expected)

    def test_unreadable_manifest_is_not_taken_for_a_modern_one(self):
        (self.store.tree / pretended.data(push_schema1(self.store, "old"))).chmod(0)
        self.check_refusal("Cannot check the images")

    def test_all_rejected_and_ignored_settings_are_listed(self):
        one_node.use_storage(self.store.yaml + "  cache: {blobdescriptor: redis}\n")
        add_settings("redis: {addr: '192.0.2.5:6379'}\nreporting: {bugsnag: {apikey: the-key}}\n")
        output = self.check_refusal("cannot start", "--confirm")["output"]
        for text in ("redis.addrs", "redis.addr: is ignored", "reporting.bugsnag.apikey: is ignored"):
            self.assertIn(text, output)
        self.assertNotIn("the-key", output)

    def test_ignored_setting_needs_confirmation(self):
        add_settings("compatibility: {schema1: {enabled: true}}\ntags: {maxtags: 5}\n")
        self.assertNotIn("maxtags", self.check_refusal("compatibility.schema1.enabled")["output"])
        upgrade("--confirm")
        self.assertIn("tags.maxtags", admin("registry", "downgrade", status=6)["output"])

    def test_token_server_needs_confirmation(self):
        add_settings("auth: {token: {realm: 'https://192.0.2.5/', service: s, issuer: i, rootcertbundle: /run/ca}}\n")
        self.check_refusal("x5c")

    def test_cache_needs_confirmation(self):
        add_settings("proxy: {remoteurl: 'https://192.0.2.5'}\n")
        self.check_refusal("proxy.trustedrealms")

    def test_bucket_keeps_its_urls(self):
        one_node.use_storage(S3.replace("region:", "forcepathstyle: false, region:"))
        self.assertIn("Cannot check the images", upgrade("--confirm")["output"])
        self.assertIn("forcepathstyle: true", CONFIG_YML.read_text())

    def test_import_names_legacy_images(self):
        source = self.new_directory()
        push_schema1(real.Directory(source), "old")
        shell(f"chown -R docker-registry {self.root}")
        self.assertNotIn("legacy", admin("import", source, "--dry-run"))
        upgrade()
        self.assertIn("a/b:old", admin("import", source)["legacy"])


class MixedVersions(Case):
    def test_upload_continues_on_the_other_version(self):
        """During an upgrade, the requests of one push reach both versions."""
        store = self.enterContext(real.stores_of("garage"))()
        servers = [self.enterContext(real.Registry(version, store.yaml, "/run")) for version in (2, 3)]
        for order in (servers, servers[::-1]):
            turns, chunks = itertools.cycle(order), [os.urandom(size) for size in (100, 11 << 20, 6 << 20, 100)]
            digest = oci.digest(chunks)
            location = next(turns).start_upload("a/b")
            for chunk in chunks:
                location = next(turns).request("PATCH", location, chunk, expect=202).headers["Location"]
            next(turns).request("PUT", f"{location}&digest={digest}", expect=201)
            self.assertTrue(all(server.has_blob("a/b", digest) for server in servers))


class NewClusters(Case):
    def create(self, *words, **options):
        return setup(*words, *NEW_CLUSTER, "--directory", self.new_directory(), **options)

    def test_fresh_config_gets_version_3(self):
        for installed, expected in (((2, 3), 3), ((3,), 3), ((2,), 2)):
            one_node.erase()
            install_only(*installed)
            self.assertNotIn("no registry program", self.create()["output"])
            self.assertEqual(configured_version(), expected)

    def test_existing_config_keeps_version_2_if_that_is_installed(self):
        for installed, expected in (((2, 3), 2), ((3,), 3)):
            configure_version_2(self.store.yaml)
            setup("--tls")
            self.assertEqual(configured_version(), 2)
            REGHA_CONF.unlink()
            install_only(*installed)
            self.create()
            self.assertEqual(configured_version(), expected)

    def test_join_installs_version_2(self):
        one_node.erase()
        install_only(2)
        nodes = ("--nodes", "n1=192.0.2.11,n2=192.0.2.12")
        shell("ip route replace unreachable 192.0.2.12")  # A connection then fails without a timeout.
        setup("--vip", "192.0.2.100", *nodes, "--directory", self.root)
        join_file = "/run/join"
        shell(f"{PRINT_JOIN_FILE} >{join_file}")
        config = CONFIG_YML.read_text()
        one_node.erase()
        install_only(3)
        output = setup("--join", join_file, environment=self.provide_apt(has_mirror=True))["output"]
        self.assertTrue(os.path.exists(registry.PROGRAMS[2]) and "lacks" not in output, output)
        self.assertEqual(CONFIG_YML.read_text(), config)

    def test_missing_program_is_a_warning(self):
        install_only(3)
        self.assertIn("install the package docker-registry", setup()["output"])
        self.assertEqual(configured_version(), 2)
        install_only()
        one_node.erase()
        self.assertIn("no registry program", self.create()["output"])

    def test_adoption_keeps_the_ids_of_token_keys(self):
        old = self.new_directory()
        (old / "login.crt").write_text(token_signer.TokenSigner(old).certificate)
        add_settings(token_signer.auth_section("https://192.0.2.5/", old / "login.crt"))
        shutil.copy(CONFIG_YML, old)
        push(self.store, "v1")
        one_node.erase()
        install_only(3)
        self.assertIn("token-2.8.jwks", self.create("adopt", old / "config.yml", "--dry-run")["output"])

    def test_adoption_names_the_option_for_build_caches(self):
        words = ("adopt", self.root, "--port", "5000", "--open", "--dry-run")
        one_node.erase()
        push(self.store, "v1")
        self.assertIn("image-manifest=true", self.create(*words)["output"])
        install_only(2)
        self.assertNotIn("BuildKit", self.create(*words)["output"])

    def test_adoption_loses_no_legacy_image(self):
        words = ("adopt", self.root, "--port", "5000", "--open", "--dry-run")
        one_node.erase()
        push(self.store, "modern")
        self.assertNotIn("keep Distribution 2.8", self.create(*words)["output"])
        push_schema1(self.store, "old")
        self.assertIn("keep Distribution 2.8", self.create(*words)["output"])
        install_only(3)
        self.assertIn("cannot serve the legacy images", self.create(*words, status=1)["error"])


class Rebuilds(Case):
    def back_up(self):
        location = self.new_directory()
        push(self.store, "v1")
        shell(f"chown -R docker-registry {self.root}")
        key = admin("backup", "init", location)["recovery_key"]
        admin("backup")
        return location, key

    def check_rebuilds(self, saved, other):
        location, key = self.back_up()
        for installed, expected in (((2, 3), saved), ((other,), other)):
            install_only(*installed)
            one_node.erase()
            output = setup("--restore", location, stdin=key)["output"]
            self.assertEqual(configured_version(), expected)
            self.assertEqual("To keep the saved version" in output, expected != saved)
            one_node.erase()
            drill = ("--drill", "--vip", "192.0.2.101", "--directory", self.new_directory())
            output = setup("--restore", location, *drill, stdin=key)["output"]
            self.assertEqual("only 2.8 can serve" in output, expected > saved)
            self.assertEqual(configured_version(), expected)

    def test_version_2_is_installed_if_a_mirror_has_it(self):
        location, key = self.back_up()
        install_only(3)
        for has_mirror, expected in ((False, 3), (True, 2)):
            one_node.erase()
            options = {"stdin": key, "environment": self.provide_apt(has_mirror)}
            self.assertIn("would install", setup("--restore", location, "--dry-run", **options)["output"])
            self.assertFalse(os.path.exists(registry.PROGRAMS[2]))
            output = setup("--restore", location, **options)["output"]
            self.assertEqual((configured_version(), "only 2.8 can serve" in output), (expected, not has_mirror))
            self.assertIn(str(self.root), CONFIG_YML.read_text())

    def test_tokens_stay_valid_without_version_2(self):
        keys, bundle = self.new_directory(), CONFIG_YML.with_name("login.crt")
        signers = [token_signer.TokenSigner(keys, algorithm) for algorithm in token_signer.ALGORITHMS]
        bundle.write_text("".join(signer.certificate for signer in signers))
        signers.append(token_signer.TokenSigner(self.new_directory()))
        add_settings(token_signer.auth_section("https://192.0.2.5/", bundle))
        location, key = self.back_up()
        self.assertEqual(pull_with_tokens(signers), [200, 200, 200, 401])
        install_only(3)
        one_node.erase()
        self.assertNotIn("x5c", setup("--restore", location, stdin=key)["output"])
        self.assertEqual(pull_with_tokens(signers), [200, 200, 200, 401])

    def test_promotion_names_the_other_version(self):
        location, key = self.back_up()
        one_node.configure(real.Directory(self.new_directory()).yaml)
        admin("backup", "follow", location)
        self.assertIn("only 2.8 can serve", admin("backup", "promote", "--dry-run", "--key-stdin", stdin=key)["output"])

    def test_version_2_stays_if_it_is_installed(self):
        self.check_rebuilds(2, 3)

    def test_version_3_stays_if_it_is_installed(self):
        upgrade()
        self.check_rebuilds(3, 2)
