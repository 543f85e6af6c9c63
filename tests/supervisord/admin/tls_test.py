# SPDX-License-Identifier: GPL-2.0-or-later
"""`reghactl certificate` and `reghactl user` on one machine without reghad, checked with the real
registries, curl, skopeo and podman.
"""
import re

import pytest

import certificates
import images
from paths import BUILD
from registry import find_without_building
from supervisord.admin.stage import CONFIG, DIRECTORY, EC, REGHA_CONF, SERVER, VIP, YAML, expect, open_stage

pytestmark = [pytest.mark.root, pytest.mark.sanitized]


@pytest.fixture(scope="module")
def stage(build):
    with open_stage() as stage:
        stage.issue("root", EC)
        stage.issue("middle", EC, "root")
        stage.issue("leaf", f"{EC} {SERVER}", "middle")
        stage.issue("rsa", f"-newkey rsa:2048 {SERVER}")
        stage.issue("ed25519", f"-newkey ed25519 {SERVER}")
        certificates.make(stage.path("pki"))
        yield stage


def registries():
    return ["/usr/bin/docker-registry", *filter(None, [find_without_building(3)])]


def test_clients_work_after_pasting_the_instructions(stage):
    stage.reset(CONFIG + f"  host: http://{VIP}:5000\n")
    expect(stage.ctl("certificate install --own-ca --dry-run")["changed"] and len(stage.files()) == 2, "dry run")
    expect(stage.ctl("certificate install --own-ca")["names"] == [VIP], "the names")
    password = stage.ctl("user add alice")["password"]
    expect("# keep this" in stage.path(YAML).read_text(), "a comment was lost")
    expect(stage.path("etc/regha/ca.key").stat().st_mode & 0o777 == 0o600, "the mode of the CA's key")
    image = images.make(stage.directory, "small", [1000])
    target = f"{VIP}:5000/small:latest"
    podman = f"podman --storage-driver vfs --root {stage.directory}/podman --cgroup-manager cgroupfs --events-backend none"
    for program in registries():
        with stage.serving(program):
            stage.sh("rm -rf /etc/containers/certs.d /etc/docker/certs.d /usr/local/share/ca-certificates/*;"
                     "update-ca-certificates --fresh")
            login = f"skopeo login --authfile auth.json --username alice --password-stdin {VIP}:5000"
            refusal = stage.sh(login, None, password)
            expect("x509" in refusal.stderr, f"without the CA: {refusal.stdout}{refusal.stderr}")
            *commands, last = stage.ctl("certificate ca")["instructions"].splitlines()
            expect(last == f"docker login --username USER {VIP}:5000", last)
            stage.sh("\n".join(commands))
            stage.sh(login, stdin=password)
            stage.sh(f"skopeo copy --authfile auth.json oci:{image.folder} docker://{target}")
            stage.sh(f"{podman} pull --authfile auth.json {target}")
            stage.sh("reghactl certificate ca >ca.crt")
            expect(stage.status("--cacert ca.crt") == "401", "anonymous access")
            expect(stage.status('--cacert ca.crt -u "$(cat /etc/regha/credentials/registry-probe)"') == "200", "probe")


def test_renews_only_its_own_certificate(stage):
    stage.reset()
    expect(not stage.ctl("certificate renew --if-due")["changed"], "renewed without TLS")
    stage.refuses("certificate renew", "plain HTTP", 6)
    first = stage.ctl("certificate install --own-ca")
    expect(not stage.ctl("certificate renew --if-due")["changed"], "renewed too early")
    second = stage.ctl("certificate renew")
    expect(second["sha256"] != first["sha256"] and second["ca_sha256"] == first["ca_sha256"], second)
    stage.path("etc/regha/regha.conf").write_text(REGHA_CONF.replace(VIP, "192.0.2.101"))
    expect(not stage.ctl("certificate renew --if-due --if-active")["changed"], "renewed on a Backup")
    stage.refuses("certificate renew --if-due", "replace-ca --permit 192.0.2.101", 6)
    stage.path("etc/regha/regha.conf").write_text(REGHA_CONF)
    stage.ctl("certificate install leaf.crt leaf.key --force")
    expect(not stage.ctl("certificate renew --if-due")["changed"], "a user's certificate was replaced")
    stage.refuses("certificate renew", "did not issue", 6)
    expect(stage.ctl("certificate install --own-ca")["ca_sha256"] == first["ca_sha256"], "the CA was replaced")


def test_accepts_ordinary_variants(stage):
    stage.reset()
    stage.sh("cat leaf.crt middle.crt >chain.crt")
    stage.ctl("certificate install chain.crt leaf.key")
    with stage.serving():
        expect(stage.status("--cacert root.crt") == "200", "the chain does not verify")
    chain, key, leaf, middle = (stage.path(name).read_text() for name in ("chain.crt", "leaf.key", "leaf.crt", "middle.crt"))
    variants = {"BOM": ("\ufeff" + chain).encode(), "CRLF": chain.replace("\n", "\r\n").encode(),
                "UTF-16": chain.encode("utf-16"), "reversed": (middle + leaf).encode(),
                "no line ends between files": (leaf.strip() + middle.strip()).encode(),
                "indented, with text": ("Bag Attributes\n" + re.sub("(?m)^", "  ", chain)).encode(),
                "leaf twice": (leaf + chain).encode()}
    for name, content in variants.items():
        stage.path("variant.crt").write_bytes(content)
        expect(not stage.ctl("certificate install variant.crt leaf.key")["changed"], name)
    stage.path("both.pem").write_text(key + middle + leaf)
    stage.sh("openssl ec -in leaf.key -out sec1.key; openssl pkey -in leaf.key -outform DER -out der.key")
    for pair in ("both.pem both.pem", "chain.crt sec1.key", "chain.crt der.key"):
        expect(not stage.ctl(f"certificate install {pair}")["changed"], pair)
    for name in ("rsa", "ed25519"):
        stage.ctl(f"certificate install {name}.crt {name}.key")
        stage.sh("reghad -t")
        for program in registries():
            with stage.serving(program):
                expect(stage.status(f"--cacert {name}.crt") == "200", name)


def test_refuses_broken_pairs(stage):
    stage.reset()
    stage.ctl("certificate install leaf.crt leaf.key")
    stage.issue("other", f"{EC} {SERVER}")
    stage.issue("nameless", EC)
    stage.issue("client", f"{EC} {SERVER} -addext extendedKeyUsage=clientAuth")
    stage.issue("curve", f"-newkey ec -pkeyopt ec_paramgen_curve:secp256k1 {SERVER}")
    stage.sh("openssl pkey -in leaf.key -aes128 -passout pass:abcd -out encrypted.key;"
             "openssl ec -in leaf.key -aes128 -passout pass:abcd -out legacy.key; head -c 200 leaf.crt >cut.crt;"
             "openssl x509 -in leaf.crt -key leaf.key -days -1 -out expired.crt; cat middle.crt leaf.crt >reversed.crt;"
             "openssl pkcs12 -export -in leaf.crt -inkey leaf.key -passout pass: -out leaf.p12;"
             "printf '\\357\\273\\277' | cat - leaf.crt >bom.crt; openssl rsa -in rsa.key -traditional -out pkcs1.key")
    for pair, cause in {"leaf.crt other.key": "does not match", "leaf.crt encrypted.key": "encrypted",
                        "leaf.crt legacy.key": "encrypted", "cut.crt leaf.key": "truncated",
                        "expired.crt leaf.key": "expired at", "leaf.crt leaf.crt": "no private key",
                        "leaf.p12 leaf.p12": "PKCS #12", "missing leaf.key": "No such file",
                        "nameless.crt nameless.key": "subjectAltName", "client.crt client.key": "serverAuth",
                        "curve.crt curve.key": "unsupported key"}.items():
        stage.refuses(f"certificate install {pair}", cause)
    for pair, cause in {"leaf.crt other.key": "does not match", "leaf.crt rsa.key": "does not match",
                        "rsa.crt leaf.key": "does not match", "leaf.crt pkcs1.key": "does not match",
                        "reversed.crt leaf.key": "does not match", "leaf.crt encrypted.key": "encrypted",
                        "leaf.crt legacy.key": "encrypted", "cut.crt leaf.key": "truncated",
                        "curve.crt curve.key": "unsupported key",
                        "bom.crt leaf.key": "byte order mark", "rsa.crt pkcs1.key": "", "leaf.crt leaf.key": ""}.items():
        certificate, key = pair.split()
        done = stage.sh(f"cp {certificate} {DIRECTORY}/tls.crt; cp {key} {DIRECTORY}/tls.key; reghad -t", None)
        expect(cause in done.stderr and bool(done.returncode) == bool(cause), f"reghad -t, {pair}: {done.stderr}")
        if cause:
            stage.refuses("user add alice", cause)


def test_refuses_what_clients_reject(stage):
    def install(name):
        return f"certificate install pki/{name}.pem pki/leaf.key"

    stage.reset()
    stage.ctl(install("good"))
    incomplete = "not followed by its issuer"
    seen_alone = {"expired-issuer": "has an issuer that expired", "issuer-is-no-ca": "invalid chain",
                  "wrong-issuer": incomplete, "public-leaf-only": incomplete, "issuer-url-1": incomplete}
    for name, cause in {**seen_alone, "leaf-only": incomplete, "other-host": f"nor {certificates.NAME}",
                        "other-address": f"no subjectAltName for {VIP}"}.items():
        stage.refuses(install(name), cause)
        expect(cause in stage.sh(f"reghactl {install(name)} --force").stdout, f"{name}: no warning")
        expect(not stage.ctl(f"{install(name)} --force")["changed"], f"{name}: changed again")
        expect((cause in stage.sh("reghad -t").stderr) == (name in seen_alone), f"{name}: reghad -t")
        if name == "expired-issuer":
            expect(stage.ctl("user add alice")["changed"], "an unusable certificate blocks other changes")
            with stage.serving():
                expect(stage.status("-k") == "401", "the registry cannot read a forced file")
        if name == "issuer-url-1":
            expect(stage.ctl(install("issuer-url-2"))["changed"], "a renewal needs --force again")
        stage.ctl(install("good"))
    for name in ("wildcard", "good", "from-root"):
        expect(stage.ctl(install(name))["changed"], name)
    stage.reset(CONFIG + f"  host: https://{certificates.NAME}:5000\n")
    stage.refuses(install("other-host"), f"no subjectAltName for {certificates.NAME}")


def test_replaces_the_ca(stage):
    def trusted():
        return stage.ctl("certificate ca")["certificate"]

    stage.reset()
    stage.refuses("certificate replace-ca", "no CA", 6)
    stage.ctl("certificate install pki/good.pem pki/leaf.key")
    first, old = stage.ctl("certificate install --own-ca"), trusted()
    expect(first["names"] == [VIP, certificates.NAME], first)
    stage.refuses("certificate replace-ca --finish", "no replacement", 6)
    stage.ctl("certificate replace-ca")
    discarded = trusted().removeprefix(old)
    stage.refuses("certificate replace-ca", "in progress", 6)
    stage.ctl("certificate replace-ca --force")
    both, pending = trusted(), stage.ctl("certificate show")
    expect(both.startswith(old) and discarded not in both and pending["sha256"] == first["sha256"], both)
    expect(both in stage.ctl("certificate ca")["instructions"], "the instructions lack a CA")
    expect(stage.path("etc/regha/next-ca.key").stat().st_mode & 0o777 == 0o600, "the mode of the next CA's key")
    stage.ctl("certificate replace-ca --finish")
    last = stage.ctl("certificate show")
    expect((last["names"], last["ca_sha256"]) == (first["names"], pending["next_ca_sha256"]), last)
    expect(old + trusted() == both and not list(stage.path("etc/regha").glob("next-ca.*")), "the old CA is left")
    stage.sh("rm /etc/regha/ca.crt /etc/regha/ca.key")
    expect(stage.ctl("certificate install --own-ca")["names"] == first["names"], "a new CA dropped a name")


def test_one_script_renews_the_ca_of_every_port(stage):
    def paste(commands):
        stage.sh("set -e\n" + commands.rpartition("docker login")[0])

    stage.reset()
    stage.ctl("certificate install --own-ca")
    stage.ctl("user add alice")
    cache = stage.path(YAML).read_text().replace(":5000", ":5003") + "proxy: {remoteurl: 'http://127.0.0.1:1'}\n"
    stage.path(f"{DIRECTORY}/hub.yml").write_text(cache)
    stage.path("etc/regha/regha.conf").write_text(
        REGHA_CONF.replace('.yml"; require_login = false; }', f'.yml"; name = "main"; }}, {{ name = "hub"; config = "{DIRECTORY}/hub.yml"; }}'))
    printed = stage.sh("reghactl cache list hub").stdout
    expect(printed.splitlines()[-1].startswith("docker login"), f"the login would consume the rest: {printed}")
    paste(printed[printed.index("# "):])
    for option in ("", "--finish"):
        stage.ctl(f"certificate replace-ca {option}")
        paste(stage.ctl("certificate ca")["instructions"])
    with stage.serving():  # The cache has the same certificate.
        for tool in ("docker", "containers", "containerd"):
            for port in (5000, 5003):
                expect(stage.status(f"--cacert /etc/{tool}/certs.d/{VIP}:{port}/ca.crt") == "401", (tool, port))


def test_survives_a_wrong_clock(stage):
    """No other node can outvote the clock."""
    def renew(days):
        variables = certificates.shifted_clock(BUILD, stage.directory, days)
        return stage.machine.run("reghactl", "certificate", "renew", "--if-due", environment=variables).stdout

    stage.reset()
    first = stage.ctl("certificate install --own-ca")
    stage.sh("reghactl certificate ca >first.crt")
    expect("clock disagrees" in renew(-730) and stage.ctl("certificate show")["sha256"] == first["sha256"], "renewed in the past")
    renew(3000)
    expect(stage.ctl("certificate show")["ca_sha256"] != first["ca_sha256"], "the CA was not renewed")
    stage.sh("reghactl certificate ca >second.crt")
    with stage.serving():
        expect([stage.status(f"--cacert {name}.crt") for name in ("first", "second")] == ["200", "200"], "not valid now")
    renewed = stage.ctl("certificate show")
    stage.ctl("certificate replace-ca --finish")
    del renewed["previous_ca_expires"]
    expect(stage.ctl("certificate show") == renewed, "more than the previous certificate has changed")
    stage.refuses("certificate replace-ca --finish", "no replacement", 6)


def test_certbot_takes_the_settings_of_a_renewal_file(stage):
    def options():
        return stage.path("etc/regha/certbot/registry.ini").read_text().splitlines()[1:]

    def write_renewal_file(*lines):
        stage.path("le/renewal/a.test.conf").write_text("\n".join(("[renewalparams]", *lines)))

    stage.reset()
    stage.sh("mkdir -p le/renewal le/live/a.test; echo token >dns.ini")
    command = "certificate certbot --from le/renewal/a.test.conf"
    stage.refuses(command, "No such file")
    write_renewal_file("authenticator = nginx", "post_hook = reboot", "key_type = ecdsa")
    stage.refuses(command, "cannot find the certificate's names")
    stage.issue("public", f"{EC} -addext subjectAltName=DNS:a.test,DNS:b.test")
    stage.sh("cp public.crt le/live/a.test/cert.pem; reghactl certificate install public.crt public.key")
    expect(stage.ctl(command)["changed"] and not stage.ctl(command)["changed"], "not idempotent")
    expect(options() == ["domains = a.test, b.test", "authenticator = standalone", "key-type = ecdsa"], options())
    expect("certbot_renews" in stage.ctl("certificate show"), "no date of renewal")
    stage.refuses("certificate renew", "on the Active node", 6)
    stage.refuses("certificate certbot", "needs a DNS name")
    stage.refuses(f"certificate certbot --name {VIP}", "not a DNS name")
    stage.refuses(f"{command} --name '*.a.test'", "needs a DNS plugin")
    stage.refuses(f"{command} --credentials dns.ini", "only a DNS plugin")
    stage.refuses(f"{command} --server http://a.test", "https://")
    stage.refuses(f"{command} --off", "usage", 2)
    write_renewal_file("authenticator = manual")
    stage.refuses(command, "manual cannot run on the nodes")
    write_renewal_file("authenticator = dns-ovh", "dns_ovh_credentials = missing.ini")
    stage.refuses(command, "missing.ini")
    stage.ctl(f"{command} --name '*.a.test' --credentials dns.ini")
    expect(options()[-1] == "dns-ovh-credentials = /run/regha/certbot/credentials", options())
    copy = stage.path("etc/regha/certbot/registry.credentials")
    expect((copy.read_text(), copy.stat().st_mode & 0o777) == ("token\n", 0o600), "the copy of the credentials")
    stage.ctl(f"{command} --authenticator standalone")
    expect(not copy.exists(), "unused credentials stay")
    write_renewal_file("authenticator = nginx", "server = https://ca.test/dir", "account = 1f", "reuse_key = True",
                       "required_profile = shortlived")
    account = "le/accounts/ca.test/dir/1f"
    stage.sh(f"mkdir -p {account}; for part in regr private_key meta; do echo $part >{account}/$part.json; done")
    stage.ctl(command)
    expect(options()[-2:] == ["required-profile = shortlived", "reuse-key = True"], options())
    copy = copy.with_suffix(".account")
    expect(copy.read_text().split() == ["ca.test/dir/1f", "regr", "private_key", "meta"], "the copy of the account")
    stage.ctl(f"{command} --server https://other.test/dir")
    expect(not copy.exists(), "the account at another server stays")
    stage.ctl("certificate certbot --off")
    expect("certbot_renews" not in stage.ctl("certificate show"), "still on")


def test_last_user_leaves_the_registry_closed(stage):
    stage.reset()
    stage.refuses("user remove alice", "requires no login", 6)
    expect("password" not in stage.ctl("user add alice --dry-run") and len(stage.files()) == 2, "dry run")
    password = stage.ctl("user add alice")["password"]
    expect(stage.ctl("user add alice") == {"changed": False}, "a repeated add changed the password")
    expect(stage.ctl("user add bob --password-stdin", "p\u00e4ss word\n") == {"changed": True}, "add bob")
    expect(not stage.ctl("user add bob --password-stdin", "p\u00e4ss word")["changed"], "the same password")
    stage.refuses("user add eve --password-stdin", "empty")
    stage.refuses("user remove regha-probe", "probes log in", 6)
    for program in registries():
        with stage.serving(program):
            seen = [stage.status(login, "http") for login in (f"-u alice:{password}", "-u 'bob:p\u00e4ss word'", "-u bob:x")]
            expect(seen == ["200", "200", "401"], seen)
    stage.ctl("user remove bob")
    expect("No user is left" in stage.sh("reghactl user remove alice").stdout, "no hint after the last user")
    expect(not stage.ctl("user remove alice")["changed"], "a repeated remove")
    with stage.serving():
        expect([stage.status(login, "http") for login in ("", f"-u alice:{password}")] == ["401", "401"], "open")


def test_keeps_foreign_authentication(stage):
    foreign = "# ours\r\ncarol:$apr1$x$y\r\n"
    for path in (f"{DIRECTORY}/users", "/etc/web-users"):
        stage.reset(CONFIG + f"auth: {{htpasswd: {{realm: ours, path: {path}}}}}\n")
        stage.path(path).write_bytes(foreign.encode())
        password = stage.ctl("user add alice")["password"]
        users = {user["name"]: user["bcrypt"] for user in stage.ctl("user list")["users"]}
        expect(users == {"carol": False, "alice": True, "regha-probe": True}, users)
        expect(stage.path(path).read_bytes().startswith(foreign.encode()), "the foreign lines changed")
        with stage.serving():
            expect(stage.status(f"-u alice:{password}", "http") == "200", path)
    stage.path(f"{DIRECTORY}/htpasswd").write_bytes(foreign.encode("utf-16"))
    stage.refuses("user add bob", "UTF-16")
    stage.reset(CONFIG + f"auth: {{htpasswd: {{realm: basic-realm, path: {DIRECTORY}}}}}\n")  # Debian's sample
    expect(stage.ctl("user add alice")["changed"] and stage.path(f"{DIRECTORY}/htpasswd").is_file(), "a directory")
    stage.reset(CONFIG + "auth: {token: {realm: 'https://a', service: s, issuer: i, rootcertbundle: /etc/hosts}}\n")
    stage.refuses("user add alice", "token authentication", 6)


def test_adopted_apr1_users_are_not_locked_out_silently(stage):
    def marked():
        return [user["name"] for user in stage.ctl("user list")["users"] if user["adopted_apr1"]]

    stage.reset()
    password = stage.ctl("user add alice")["password"]
    with stage.path(f"{DIRECTORY}/htpasswd").open("a") as users:
        users.write("carol:{ADOPTED}$apr1$Zr3kQ9xa$dOt5GPvxdnd25BbUHDl5Z0\n")
    for program in registries():
        with stage.serving(program):
            seen = [stage.status(f"-u {login}", "http") for login in (f"alice:{password}", "carol:secret")]
            expect(seen == ["200", "401"], seen)
    expect("cannot log in while roles are off" in stage.sh("reghactl user list").stdout, "no note in the list")
    expect("cannot log in, such as carol" in stage.sh("reghactl user add bob").stdout, "no warning")
    stage.ctl("user enable-roles")
    expect(marked() == ["carol"] and "cannot log in" not in stage.sh("reghactl user list").stdout, "not listed")
    stage.ctl("user passwd carol")
    expect(marked() == [], "the mark outlived the password")


def test_realm_follows_the_certificate(stage):
    def realm():
        return re.search("realm: '(.*)'", stage.path(YAML).read_text())[1]

    stage.reset()
    stage.refuses("user rotate-key", "no registry has roles", 6)
    stage.ctl("user enable-roles")
    expect(realm() == f"http://{VIP}:5002/token", realm())
    stage.issue("both", f"{EC} -addext subjectAltName=DNS:registry.test,IP:{VIP}")
    stage.ctl("certificate install both.crt both.key --force")
    expect(realm() == f"https://{VIP}:5002/token", realm())
    stage.refuses("user enable-roles --host other.test", "that the certificate names", 6)
    stage.refuses("user enable-roles --port 5000", "in use")
    stage.refuses("user enable-roles --port 443", "1024")
    stage.ctl("user enable-roles --host Registry.test --port 6000")
    stage.ctl("certificate install --own-ca")
    expect(realm() == "https://registry.test:6000/token", realm())
    stage.issue("named", f"{EC} -addext subjectAltName=DNS:*.wild.test,DNS:named.test")
    stage.refuses("certificate install named.crt named.key --force", "which name clients use", 6)
    stage.ctl("certificate install named.crt named.key --public-name named.test")
    expect(realm() == "https://named.test:6000/token", realm())
    stage.refuses("user add bob --role root", "not pull, push or admin")
    stage.refuses("user add bob --repository a", "needs --role")
    stage.refuses("user add bob --role pull --repository a:latest", "omit the host and the tag")
    expect("easy to guess" in stage.sh("reghactl user add bob --role pull --password-stdin", stdin="a").stdout, "silent")
    stage.reset(CONFIG + "auth: {token: {realm: 'https://a/t', service: s, issuer: i, rootcertbundle: /etc/a}}\n")
    stage.refuses("user enable-roles", "manage its users on that server", 6)
    stage.reset(CONFIG + "  host: https://proxy.test\n")
    stage.refuses("user enable-roles", "names a proxy", 6)
