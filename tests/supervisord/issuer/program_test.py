# SPDX-License-Identifier: GPL-2.0-or-later
"""Grants and limits of regha-issuer, also with 200 clients that have an old password, and as 0.2.0 reads grants."""

import datetime
import json
import pathlib
import re
import resource
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from supervisord.issuer import loopback
from supervisord.issuer.loopback import FILES, ISSUER_PORT, REGHA_CONF, VIP, Case, client
from token_client import claims_of

pytestmark = [pytest.mark.isolated("pid"), pytest.mark.sanitized]

CI_RIGHTS = "--role push --repository team/* --role pull --repository base/* --catalog"


@pytest.fixture(scope="module", autouse=True)
def node(build):
    loopback.enter()


def access_of(user, *scopes):
    return {item["name"]: item["actions"] for item in claims_of(user.token(*scopes))["access"]}


class Grants(Case):
    def setUp(self):
        self.configure()

    def test_registry_enforces_them(self):
        admin, ci = self.add_user("admin"), self.add_user("ci", CI_RIGHTS)
        reader, scanner = self.add_user("reader", "--role pull"), self.add_user("scanner", "--catalog --role pull")
        self.start_issuer(anonymous="public/*")
        self.start_registry()
        names = ("team/app", "base/os", "public/tool", "secret")
        self.assertEqual([admin.push(name) for name in names], [201] * 4)
        self.assertEqual([ci.push(name) for name in names], [201, 401, 401, 401])
        self.assertEqual([ci.pull(name) for name in names], [200, 200, 200, 401])
        self.assertEqual([ci.mount("team/new", source) for source in ("base/os", "secret")], [201, 401])
        self.assertEqual([client().pull(name) for name in names], [401, 401, 200, 401])
        self.assertEqual(
            (client().push("public/tool"), scanner.push("secret"), scanner.pull("secret")), (401, 401, 200)
        )
        self.assertEqual([user.catalog() for user in (ci, scanner, reader)], [200, 200, 401])
        self.assertEqual(client().ask("registry:catalog:*").status, 401)

    def test_limits_apply_to_each_client_of_a_trusted_proxy(self):
        def guess(number, address):
            user = client("nobody", f"guess {number}")
            return user.send("GET", user.realm, user.basic() | {"X-Forwarded-For": address}).status

        self.add_user("ci")
        self.start_issuer(proxies=(VIP, "192.0.2.11"))
        self.assertIn(429, (guess(number, "198.51.100.1") for number in range(100)))
        self.assertEqual([guess(number, "198.51.100.2") for number in range(100, 105)], [401] * 5)
        self.assertIn("address=198.51.100.1", self.log.read_text())

    def test_list_shows_the_effective_rights(self):
        self.add_user("ci", CI_RIGHTS)
        self.assertNotIn("Warning", self.ctl("user add ci --force"))
        self.assertIn("ci  push on team/*; pull on base/*; catalog\n", self.ctl("user list"))
        users = FILES / "htpasswd"
        users.write_text("ci:pull:overridden:hash\n" + users.read_text())
        self.assertIn("several lines for ci", self.ctl("user list"))
        (user,) = (user for user in self.ctl("-j user list")["users"] if user["name"] == "ci")
        self.assertEqual((user["role"], user["repositories"], user["catalog"]), ("push", ["team/*"], True))
        self.assertEqual(user["grants"][1], {"role": "pull", "repository": "base/*"})
        self.assertIn("Role of ci: push on a,b\n", self.ctl("user add ci --repository a --role push --repository b"))

    def test_passwd_changes_only_the_password_of_an_existing_user(self):
        self.ctl("user add robot --role pull")
        before = (FILES / "htpasswd").read_text()
        self.assertIn("there is no user robto", self.ctl("user passwd robto", 1))
        self.ctl("user passwd robot --role admin", 2)
        self.assertEqual((FILES / "htpasswd").read_text(), before)
        self.assertRegex(self.ctl("user passwd robot"), "Password of robot .*\nRole of robot: pull\n")
        self.assertNotEqual((FILES / "htpasswd").read_text(), before)

    def test_likely_errors_are_reported(self):
        for options, status, cause in (
            ("--repository a --role pull --repository b --role push", 1, "must be followed"),
            ("--role push --role pull --repository a", 1, "must be followed"),
            ("--role pull --repository a --role push", 1, "must be followed"),
            ("--role pull --repository admin=a", 1, "is not a repository"),
            ("--catalog", 1, "--catalog needs --role"),
            ("--role pull --repository registry.example.org/team/*", 0, "if registry.example.org is this"),
            ("", 2, "give --role"),
            ("--force", 2, "there is no user typo"),
        ):
            self.assertIn(cause, self.ctl(f"user add typo {options} --dry-run", status))
        valid = REGHA_CONF.read_text()
        for keys, cause in (
            ('anonymous_repositories = ( "a,b" );', "is not one repository"),
            ('anonymous_repositories = ( "a" ); anonymous_pull = true;', "conflicts with anonymous_pull"),
        ):
            REGHA_CONF.write_text(valid.replace("config =", f"{keys} config ="))
            self.assertIn(cause, self.ctl("user add bob --role pull --dry-run", 1))


class WithUser(Case):
    def setUp(self):
        self.configure()
        self.ci = self.add_user("ci")
        self.start_issuer(cors="Access-Control-Allow-Origin:https://ui.test:8443\n")

    def repeat_old_password(self, thread_count, attempt_count):
        """Every fifth attempt is followed by one with the right password."""
        outdated = client("ci", "former password")
        clients = [*[outdated] * 5, self.ci] * (attempt_count // 5)
        with ThreadPoolExecutor(thread_count) as pool:
            statuses = list(pool.map(lambda each: each.ask().status, clients))
        self.assertEqual(statuses, [401 if each is outdated else 200 for each in clients])
        self.wait_for_counters(accepted=attempt_count // 5, rejected=1, repeated=attempt_count - 1, limited=0)
        self.assertIn('a login failed user="ci"', self.log.read_text())
        started_at, guess_count = time.monotonic(), 0
        while guess_count < 100 and client("ci", f"guess {guess_count}").ask().status == 401:
            guess_count += 1
        self.assertTrue(9 <= guess_count <= 10 + (time.monotonic() - started_at) / 6, guess_count)


class Logins(WithUser):
    def test_old_password_locks_out_nobody(self):
        self.repeat_old_password(thread_count=4, attempt_count=200)

    def test_stopping_issuer_finishes_open_requests(self):
        self.assertEqual(self.ci.ask().status, 200)  # The password is now in the cache.
        active, idle = self.ci.connect(self.ci.realm, None), self.ci.connect(self.ci.realm, None)
        for connection in (active, idle):
            self.addCleanup(connection.close)
            connection.send(b"")  # Completes the handshake.
        self.issuer.terminate()
        active.request("GET", "/token?service=regha-issuer", headers=self.ci.basic())
        self.assertIn("token", json.load(active.getresponse()))
        self.issuer.wait(30)

    def test_slow_handshake_occupies_no_cpu(self):
        def count_reads():
            """The event loop reads its timer each time that it expires."""
            return int(re.search(r"syscr: (\d+)", pathlib.Path(f"/proc/{self.issuer.pid}/io").read_text())[1])

        with socket.create_connection((VIP, ISSUER_PORT)) as connection:
            before, started = count_reads(), time.monotonic()
            connection.send(b"\x16")  # The first byte of a ClientHello.
            time.sleep(1)
            self.assertLess((count_reads() - before) / (time.monotonic() - started), 200)

    def test_responses(self):
        answer = json.loads(self.ci.ask().body)
        issued_at = datetime.datetime.fromisoformat(answer["issued_at"]).timestamp()
        self.assertAlmostEqual(issued_at, claims_of(answer["token"])["iat"], delta=30)
        for response, status in (
            (self.ci.ask(), 200),
            (client().ask(), 401),
            (self.ci.send("OPTIONS", self.ci.realm), 204),
            (self.ci.send("POST", self.ci.realm, body="scope=" + "x" * 50_000), 404),
        ):
            self.assertEqual(response.status, status)
            self.assertEqual(response.getheader("Access-Control-Allow-Origin"), "https://ui.test:8443")
        scopes = [f"repository:team/{number:070}:pull" for number in range(129)]
        self.assertEqual(len(access_of(self.ci, *scopes[:1] * 130, scopes[1])), 2)
        self.assertEqual(len(access_of(self.ci, *scopes)), 128)
        self.wait_for_counters(scopes=1, no_credentials=1)
        self.assertIn("limit=scopes address=192.0.2.", self.log.read_text())


@pytest.mark.long
class Load(WithUser):
    def setUp(self):
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        super().setUp()

    def test_200_clients_repeat_an_old_password(self):
        self.repeat_old_password(thread_count=200, attempt_count=2000)

    def connect(self, source, count):
        for _ in range(count):
            self.enterContext(socket.create_connection((VIP, ISSUER_PORT), source_address=(source, 0)))

    def test_200_logins_beside_800_connections_of_their_address(self):
        self.connect("0.0.0.0", 800)
        with ThreadPoolExecutor(200) as pool:
            self.assertEqual(list(pool.map(lambda _: self.ci.ask().status, range(200))), [200] * 200)

    def test_200_machines_request_five_tokens_at_once(self):
        """Needs enough CPU for 1,000 TLS handshakes within the issuer's 30 s."""
        start = threading.Barrier(1000)

        def ask(_):
            start.wait(120)
            return self.ci.ask("repository:app:pull").status

        with ThreadPoolExecutor(start.parties) as pool:
            self.assertEqual(set(pool.map(ask, range(start.parties))), {200})

    def test_connection_limits_are_reported(self):
        self.connect("127.0.0.2", 1025)
        self.assertEqual(self.ci.ask().status, 200)
        for source in ("127.0.0.3", "127.0.0.4", "127.0.0.5"):
            self.connect(source, 1024)
        self.assertEqual(self.ci.ask().status, 200)
        self.wait_for_counters(address_connections=1, time=4096)
        print(re.search("VmHWM.*", pathlib.Path(f"/proc/{self.issuer.pid}/status").read_text())[0])
        for limit in ("address_connections", "connections", "time"):
            self.assertIn(f"limit={limit} address=127.0.0.", self.log.read_text())

    def test_large_request_is_answered_or_reported(self):
        def ask(count, name_length):
            return self.ci.ask(*[f"repository:{'a' * name_length}:pull"] * count).status

        self.assertEqual((ask(255, 1), ask(255, 25), ask(57, 255), ask(120, 255)), (200, 200, 200, 414))
        self.assertIn(ask(255, 37), (200, 431))  # At both limits, the headers may not fit.
        for count, name_length in ((256, 1), (600, 10), (100, 255)):
            self.assertRaises(OSError, ask, count, name_length)
        self.wait_for_counters(time=0, scopes=3)
