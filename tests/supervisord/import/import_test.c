/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * reghad --import: what it prints of the files in tests/golden/import, and that reghad takes what
 * is complete. REGHA_WRITE_GOLDEN=1 writes the expected files anew, to be read with git diff.
 */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/import/import.h"
#include "tests/supervisord/host_fixture.h"

#define GOLDEN    "../../golden/import/"
#define PEOPLE    GOLDEN "people/"
#define FILES_MAX 4

static int find_program(void *owner, const char *name, char path[IMPORT_HOST_PATH_BYTES])
{
    (void)owner;
    snprintf(path, IMPORT_HOST_PATH_BYTES, "/usr/bin/%.64s", name);
    return strcmp(name, "pidof") == 0 || strcmp(name, "/etc/regha/notify-saved") == 0 ? 0 : -ENOENT;
}

static int find_address(void *owner, const char *interface, struct address *ret_address)
{
    (void)owner;
    return strcmp(interface, "eth0") == 0 ? address_parse("10.0.0.11", ret_address)
                                          : -EADDRNOTAVAIL;
}

/* What -t says of it, on the node 10.0.0.11. */
static void find_mistakes(void *owner, const char *text, FILE *out)
{
    struct host_fixture fixture = {.folder = "../../golden/settings"};
    const struct settings_host host = host_fixture_settings(&fixture);

    (void)owner;
    settings_validate_text(text, &host, out);
}

static struct import_host fixture(void)
{
    struct import_host host = import_host_local();

    strcpy(host.name, "here");
    host.find_program = find_program;
    host.find_address = find_address;
    host.find_errors = find_mistakes;
    return host;
}

struct outcome {
    int status;
    char *out, *err;
};

static struct outcome run_on(struct import_host host, const char *const *requests, size_t count)
{
    struct outcome outcome = {0};
    size_t out_bytes = 0, err_bytes = 0;
    FILE *streams[2] = {open_memstream(&outcome.out, &out_bytes),
                        open_memstream(&outcome.err, &err_bytes)};

    outcome.status = import_run(&host, requests, count, streams);
    fclose(streams[0]);
    fclose(streams[1]);
    return outcome;
}

static struct outcome run(const char *const *requests, size_t count)
{
    return run_on(fixture(), requests, count);
}

static void free_outcome(struct outcome *outcome)
{
    free(outcome->out);
    free(outcome->err);
}

static char *read_all(const char *path)
{
    char *text = NULL;
    size_t text_bytes = 0;
    FILE *const in = fopen(path, "r");

    if (in == NULL)
        return NULL;
    if (getdelim(&text, &text_bytes, '\0', in) < 0) {
        free(text);
        text = NULL;
    }
    fclose(in);
    return text;
}

static void compare(const char *name, const char *text)
{
    char path[256];

    snprintf(path, sizeof(path), GOLDEN "%s.expected", name);
    if (getenv("REGHA_WRITE_GOLDEN")) {
        FILE *const out = fopen(path, "w");
        assert_non_null(out);
        fputs(text, out);
        fclose(out);
    }
    char *const expected = read_all(path);
    if (expected == NULL || strcmp(expected, text) != 0)
        fail_msg("%s differs:\n%s", path, text);
    free(expected);
}

static const struct row {
    const char *name;
    int status;
    enum { TAKEN, REFUSED } verdict; /* of reghad -t, as it is */
    size_t count;
    const char *requests[FILES_MAX];
} rows[] = {
    {"plain", IMPORT_INCOMPLETE, REFUSED, 1, {GOLDEN "plain.conf"}},
    {"one", IMPORT_INCOMPLETE, TAKEN, 1, {"n1@10.0.0.11=" GOLDEN "web/n1.conf"}},
    {"three",
     IMPORT_INCOMPLETE,
     TAKEN,
     3,
     {GOLDEN "web/n1.conf", GOLDEN "web/n2.conf", GOLDEN "web/n3.conf"}},
    {"by_id", IMPORT_INCOMPLETE, TAKEN, 2, {"n1=" GOLDEN "n1.conf", "n2=" GOLDEN "n1.conf"}},
    {"alone", IMPORT_INCOMPLETE, TAKEN, 1, {GOLDEN "n1.conf"}},
    {"broken", IMPORT_INCOMPLETE, REFUSED, 1, {GOLDEN "broken.conf"}},
    {"open", IMPORT_INCOMPLETE, TAKEN, 1, {GOLDEN "open.conf"}},
    {"families", IMPORT_INCOMPLETE, TAKEN, 1, {GOLDEN "families.conf"}},
    {"ipv6", IMPORT_INCOMPLETE, TAKEN, 1, {GOLDEN "ipv6.conf"}},
    {"networks", IMPORT_DONE, TAKEN, 2, {GOLDEN "networks/n1.conf", GOLDEN "networks/n2.conf"}},
    {"crossed", /* whose interfaces have each other's names */
     IMPORT_INCOMPLETE,
     TAKEN,
     2,
     {GOLDEN "networks/n1.conf", "n2=" GOLDEN "networks/n3.conf"}},
    {"unicast", IMPORT_INCOMPLETE, REFUSED, 1, {GOLDEN "unicast.conf"}},
    {"refused", IMPORT_INCOMPLETE, REFUSED, 1, {GOLDEN "refused.conf"}},
    {"saved", IMPORT_INCOMPLETE, TAKEN, 1, {GOLDEN "saved.conf"}},
    {"unsaved", IMPORT_INCOMPLETE, TAKEN, 1, {GOLDEN "unsaved.conf"}},
    {"scripts", IMPORT_INCOMPLETE, TAKEN, 2, {GOLDEN "scripts/n1.conf", GOLDEN "scripts/n2.conf"}},
    /* Lines that keepalived takes otherwise than they read. */
    {"people/strict", IMPORT_DONE, TAKEN, 1, {"n1@10.0.0.11=" PEOPLE "strict.conf"}},
    {"people/untyped", IMPORT_DONE, TAKEN, 1, {"n1@10.0.0.11=" PEOPLE "untyped.conf"}},
    {"people/mixed", IMPORT_INCOMPLETE, TAKEN, 1, {"n1@10.0.0.11=" PEOPLE "mixed.conf"}},
    {"people/root", IMPORT_INCOMPLETE, TAKEN, 1, {"n1@10.0.0.11=" PEOPLE "root.conf"}},
    {"people/keeper", IMPORT_DONE, TAKEN, 1, {"n1@10.0.0.11=" PEOPLE "keeper.conf"}},
    {"people/fault", IMPORT_INCOMPLETE, TAKEN, 1, {"n1@10.0.0.11=" PEOPLE "fault.conf"}},
    {"people/later", IMPORT_DONE, TAKEN, 1, {"n1@10.0.0.11=" PEOPLE "later.conf"}},
    {"people/tunnel", IMPORT_DONE, TAKEN, 1, {"n1@10.0.0.11=" PEOPLE "tunnel.conf"}},
    {"people/first", IMPORT_DONE, TAKEN, 1, {"n1@10.0.0.11=" PEOPLE "first.conf"}},
    {"people/port", IMPORT_INCOMPLETE, TAKEN, 1, {"n1@10.0.0.11=" PEOPLE "port.conf"}},
    {"people/prefix", IMPORT_INCOMPLETE, TAKEN, 1, {"n1@10.0.0.11=" PEOPLE "prefix.conf"}},
    {"people/marked", IMPORT_DONE, TAKEN, 1, {"n1@10.0.0.11=" PEOPLE "marked.conf"}},
    {"people/greek", IMPORT_DONE, TAKEN, 1, {"n1@10.0.0.11=" PEOPLE "greek.conf"}},
    {"people/beyond", IMPORT_INCOMPLETE, TAKEN, 1, {"n1@10.0.0.11=" PEOPLE "beyond.conf"}},
    {"people/zero", IMPORT_DONE, TAKEN, 1, {"n1@10.0.0.11=" PEOPLE "zero.conf"}},
    {"people/twice", IMPORT_INCOMPLETE, TAKEN, 1, {"n1@10.0.0.11=" PEOPLE "twice.conf"}},
    {"people/weights", IMPORT_DONE, TAKEN, 1, {"n1@10.0.0.11=" PEOPLE "weights.conf"}},
    {"people/shell", IMPORT_DONE, TAKEN, 1, {"n1@10.0.0.11=" PEOPLE "shell.conf"}},
    {"people/nameless", IMPORT_INCOMPLETE, TAKEN, 1, {"n1@10.0.0.11=" PEOPLE "nameless.conf"}},
    {"people/peers", IMPORT_INCOMPLETE, TAKEN, 1, {PEOPLE "peers.conf"}},
    {"people/low", IMPORT_INCOMPLETE, TAKEN, 2, {PEOPLE "low1.conf", PEOPLE "low2.conf"}},
    {"people/bare", IMPORT_INCOMPLETE, TAKEN, 1, {"n1@10.0.0.11=" PEOPLE "bare.conf"}},
    {"people/copied", IMPORT_INCOMPLETE, TAKEN, 1, {"n1@10.0.0.11=" PEOPLE "copied.conf"}},
    {"people/wide", IMPORT_INCOMPLETE, REFUSED, 1, {"n1@10.0.0.11=" PEOPLE "wide.conf"}},
    {"people/returns", IMPORT_INCOMPLETE, REFUSED, 1, {"n1@10.0.0.11=" PEOPLE "returns.conf"}},
    {"people/secure", IMPORT_INCOMPLETE, TAKEN, 1, {"n1@10.0.0.11=" PEOPLE "secure.conf"}},
    {"people/odd", IMPORT_INCOMPLETE, TAKEN, 1, {"n1@10.0.0.11=" PEOPLE "odd.conf"}},
    {"people/lanes", IMPORT_INCOMPLETE, TAKEN, 1, {PEOPLE "lanes.conf"}},
    {"people/misspelt", IMPORT_INCOMPLETE, TAKEN, 1, {"n1@10.0.0.11=" PEOPLE "misspelt.conf"}},
    {"people/pair", IMPORT_INCOMPLETE, TAKEN, 2, {PEOPLE "pair1.conf", PEOPLE "pair2.conf"}},
};

static void test_golden(void **state)
{
    (void)state;
    for (size_t at = 0; at < ARRAY_SIZE(rows); at++) {
        struct outcome outcome = run(rows[at].requests, rows[at].count);
        compare(rows[at].name, outcome.out);
        if (outcome.status != rows[at].status)
            fail_msg("%s: status %d", rows[at].name, outcome.status);
        if ((strstr(outcome.err, "Refused by reghad -t") == NULL) != (rows[at].verdict == TAKEN))
            fail_msg("%s: %s", rows[at].name, outcome.err);
        free_outcome(&outcome);
    }
}

static int read_text(void *owner, const char *path, struct file *ret_file, struct err *err)
{
    const char *const text = *(const char **)owner;

    (void)path;
    (void)err;
    *ret_file = (struct file){.bytes = strdup(text), .length_bytes = strlen(text)};
    return 0;
}

#define BODY         "virtual_router_id 61\nvirtual_ipaddress {\n10.0.0.90/24\n}\n"
#define FRONT(lines) "vrrp_instance front {\ninterface eth0\n" BODY lines "}\n"
#define AUTH(lines)  "authentication {\n" lines "\n}\n"

static const struct text_row {
    const char *rule, *text;
    int status;
    const char *printed, *not_printed; /* NULL: not asked */
} text_rows[] = {
    {"vrrp_strict off",
     "global_defs {\nvrrp_strict off\n}\n" FRONT(AUTH("auth_type PASS\nauth_pass fern")),
     IMPORT_INCOMPLETE, "vrrp_strict off: taken as on", "fern"},
    {"vrrp_strict on", "global_defs {\nvrrp_strict on\n}\n" FRONT(""), IMPORT_DONE, "vrid = 61",
     "taken as on"},
    {"a misspelt block that begins as keywords do",
     "global_defs {\nnotification_emails {\na@b\n}\n}\n" FRONT(""), IMPORT_INCOMPLETE,
     "ends the block around it", "no mail"},
    {"a block behind a keyword that has none", FRONT("priority 120 {\n}\n"), IMPORT_INCOMPLETE,
     "ends the block around it", NULL},
    {"the block of mail addresses", "global_defs {\nnotification_email {\na@b\n}\n}\n" FRONT(""),
     IMPORT_DONE, "no mail", NULL},
    {"blocks that are not carried",
     FRONT("virtual_routes {\n}\nvirtual_rules {\n}\ntrack_file {\n}\ntrack_bfd {\n}\n"
           "auth_hmac {\n}\n"),
     IMPORT_INCOMPLETE, "trailer", "Not understood"},
    {"an instance that is not closed", "vrrp_instance back {\ninterface eth0\n" BODY FRONT(""),
     IMPORT_INCOMPLETE, "not closed: keepalived takes what follows for it", NULL},
    {"an instance in an unknown block", "site {\nrack {\n" FRONT("") "}\n}\n", IMPORT_INCOMPLETE,
     "vrrp_instance front (to line 9): left out, for it stands within", NULL},
    {"global_defs in an unknown block", "site {\nglobal_defs {\nvrrp_version 3\n}\n}\n" FRONT(""),
     IMPORT_INCOMPLETE, "global_defs (to line 4): left out, for it stands within", NULL},
    {"no interface for this node", "vrrp_instance front {\n@other interface eth0\n" BODY "}\n",
     IMPORT_INCOMPLETE, "names no interface", NULL},
    {"auth_type holds for a second block",
     FRONT(AUTH("auth_type PASS\nauth_pass moss") AUTH("auth_pass fern")), IMPORT_DONE,
     "legacy_password = \"fern\"", "sends none"},
    {"auth_pass holds for a second block", FRONT(AUTH("auth_pass fern") AUTH("auth_type PASS")),
     IMPORT_DONE, "legacy_password = \"fern\"", "sends none"},
    {"an unknown auth_type takes nothing back",
     FRONT(AUTH("auth_type PASS\nauth_pass fern") AUTH("auth_type none")), IMPORT_DONE,
     "legacy_password = \"fern\"", "sends no"},
    {"an instance in an instance", FRONT("vrrp_instance back {\nvirtual_router_id 62\n}\n"),
     IMPORT_INCOMPLETE, "its lines count for the block around it", NULL},
};

static void test_texts(void **state)
{
    static const char *const requests[] = {"n1@10.0.0.11=text.conf"};
    struct import_host host = fixture();

    (void)state;
    host.read_file = read_text;
    for (size_t at = 0; at < ARRAY_SIZE(text_rows); at++) {
        struct text_row row = text_rows[at];
        host.owner = &row.text;
        struct outcome outcome = run_on(host, requests, 1);
        if (outcome.status != row.status || strstr(outcome.out, row.printed) == NULL ||
            (row.not_printed != NULL && strstr(outcome.out, row.not_printed) != NULL))
            fail_msg("%s: status %d\n%s", row.rule, outcome.status, outcome.out);
        free_outcome(&outcome);
    }
}

/* Each line of what a terminal shows is in the file, too. */
static void test_notes(void **state)
{
    static const char *const requests[] = {GOLDEN "plain.conf"};
    struct outcome outcome = run(requests, 1);
    char *rest = outcome.err;

    (void)state;
    assert_non_null(strstr(outcome.err, "To be completed or decided by hand:\n"));
    for (char *line = strsep(&rest, "\n"); line != NULL; line = strsep(&rest, "\n"))
        assert_non_null(strstr(outcome.out, line));
    free_outcome(&outcome);
}

static void test_no_secret_in_notes(void **state)
{
    static const char *const secrets[] = {"s3cr", "forgotten", "not shown", "stray", "n0break"};
    static const char *const requests[] = {"a=" GOLDEN "plain.conf", "b=" GOLDEN "open.conf",
                                           "c=" GOLDEN "broken.conf", "d=" PEOPLE "copied.conf"};
    struct outcome outcome = run(requests, 4);

    (void)state;
    for (size_t at = 0; at < ARRAY_SIZE(secrets); at++)
        assert_null(strstr(outcome.err, secrets[at]));
    free_outcome(&outcome);
}

static void test_requests(void **state)
{
    static const char *const twice[] = {"a=" GOLDEN "web/n1.conf", "a=" GOLDEN "web/n2.conf"};
    static const char *const nowhere[] = {"a=" GOLDEN "nowhere.conf"};
    struct outcome outcome = run(twice, 2);

    (void)state;
    assert_int_equal(outcome.status, IMPORT_FAILED);
    assert_string_equal(outcome.out, "");
    assert_string_equal(outcome.err, "reghad: two nodes are called a: say --import NAME=FILE\n");
    free_outcome(&outcome);
    outcome = run(nowhere, 1);
    assert_int_equal(outcome.status, IMPORT_FAILED);
    assert_non_null(strstr(outcome.err, "nowhere.conf: cannot be opened"));
    free_outcome(&outcome);
    outcome = run(nowhere, 0);
    assert_int_equal(outcome.status, IMPORT_FAILED);
    free_outcome(&outcome);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_golden),   cmocka_unit_test(test_texts),
        cmocka_unit_test(test_notes),    cmocka_unit_test(test_no_secret_in_notes),
        cmocka_unit_test(test_requests),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
