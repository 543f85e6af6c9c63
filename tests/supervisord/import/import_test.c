/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests reghad --import: its output for the files in tests/golden/import, and that reghad accepts
 * complete results. REGHA_WRITE_GOLDEN=1 rewrites the expected files; review them with git diff.
 */
#include <errno.h>
#include <ftw.h>
#include <limits.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/macro.h"
#include "base/os/file_save.h"
#include "base/strbuf.h"
#include "supervisord/tools/import/import.h"
#include "tests/supervisord/host_fixture.h"

#define GOLDEN_DIR "../../golden/import/"
#define PEOPLE_DIR GOLDEN_DIR "people/"
#define FILES_MAX  4

static int find_program(void *owner, const char *name, char path[KEEPALIVED_HOST_PATH_BYTES])
{
    (void)owner;
    snprintf(path, KEEPALIVED_HOST_PATH_BYTES, "/usr/bin/%.64s", name);
    return strcmp(name, "pidof") == 0 || strcmp(name, "/etc/regha/notify-saved") == 0 ? 0 : -ENOENT;
}

static int find_address(void *owner, const char *interface, struct address *ret_address)
{
    (void)owner;
    return strcmp(interface, "eth0") == 0 ? address_parse("10.0.0.11", ret_address)
                                          : -EADDRNOTAVAIL;
}

/* Writes the errors that reghad -t would report on node 10.0.0.11. */
static void find_errors(void *owner, const char *text, FILE *out)
{
    struct host_fixture fixture = {.dir = "../../golden/settings"};
    const struct settings_host_ops host = host_fixture_settings(&fixture);

    (void)owner;
    settings_validate_text(text, &host, out);
}

static struct keepalived_host_ops make_host(void)
{
    struct keepalived_host_ops host = keepalived_host_get_local_ops();

    strcpy(host.name, "here");
    host.find_program = find_program;
    host.find_interface_address = find_address;
    host.validate_config = find_errors;
    return host;
}

struct outcome {
    int status;
    char *out, *err;
};

static struct outcome run_import_on(struct keepalived_host_ops host, const char *const *requests,
                                    size_t count)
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

static struct outcome run_import(const char *const *requests, size_t count)
{
    return run_import_on(make_host(), requests, count);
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

static void compare_with_golden(const char *name, const char *text)
{
    char path[256];

    snprintf(path, sizeof(path), GOLDEN_DIR "%s.expected", name);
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
    enum { ACCEPTED, REFUSED } verdict; /* Whether reghad -t accepts the unedited output. */
    size_t count;
    const char *requests[FILES_MAX];
} rows[] = {
    {"plain", IMPORT_EXIT_INCOMPLETE, REFUSED, 1, {GOLDEN_DIR "plain.conf"}},
    {"one", IMPORT_EXIT_INCOMPLETE, ACCEPTED, 1, {"n1@10.0.0.11=" GOLDEN_DIR "web/n1.conf"}},
    {"three",
     IMPORT_EXIT_INCOMPLETE,
     ACCEPTED,
     3,
     {GOLDEN_DIR "web/n1.conf", GOLDEN_DIR "web/n2.conf", GOLDEN_DIR "web/n3.conf"}},
    {"by_id",
     IMPORT_EXIT_INCOMPLETE,
     ACCEPTED,
     2,
     {"n1=" GOLDEN_DIR "n1.conf", "n2=" GOLDEN_DIR "n1.conf"}},
    {"alone", IMPORT_EXIT_INCOMPLETE, ACCEPTED, 1, {GOLDEN_DIR "n1.conf"}},
    {"broken", IMPORT_EXIT_INCOMPLETE, REFUSED, 1, {GOLDEN_DIR "broken.conf"}},
    {"open", IMPORT_EXIT_INCOMPLETE, ACCEPTED, 1, {GOLDEN_DIR "open.conf"}},
    {"families", IMPORT_EXIT_INCOMPLETE, ACCEPTED, 1, {GOLDEN_DIR "families.conf"}},
    {"ipv6", IMPORT_EXIT_INCOMPLETE, ACCEPTED, 1, {GOLDEN_DIR "ipv6.conf"}},
    {"networks",
     IMPORT_EXIT_OK,
     ACCEPTED,
     2,
     {GOLDEN_DIR "networks/n1.conf", GOLDEN_DIR "networks/n2.conf"}},
    {"crossed", /* The two nodes have their interface names swapped. */
     IMPORT_EXIT_INCOMPLETE,
     ACCEPTED,
     2,
     {GOLDEN_DIR "networks/n1.conf", "n2=" GOLDEN_DIR "networks/n3.conf"}},
    {"unicast", IMPORT_EXIT_INCOMPLETE, REFUSED, 1, {GOLDEN_DIR "unicast.conf"}},
    {"refused", IMPORT_EXIT_INCOMPLETE, REFUSED, 1, {GOLDEN_DIR "refused.conf"}},
    {"saved", IMPORT_EXIT_INCOMPLETE, ACCEPTED, 1, {GOLDEN_DIR "saved.conf"}},
    {"unsaved", IMPORT_EXIT_INCOMPLETE, ACCEPTED, 1, {GOLDEN_DIR "unsaved.conf"}},
    {"scripts",
     IMPORT_EXIT_INCOMPLETE,
     ACCEPTED,
     2,
     {GOLDEN_DIR "scripts/n1.conf", GOLDEN_DIR "scripts/n2.conf"}},
    /* Lines that keepalived interprets differently from how they read. */
    {"people/strict", IMPORT_EXIT_OK, ACCEPTED, 1, {"n1@10.0.0.11=" PEOPLE_DIR "strict.conf"}},
    {"people/untyped", IMPORT_EXIT_OK, ACCEPTED, 1, {"n1@10.0.0.11=" PEOPLE_DIR "untyped.conf"}},
    {"people/mixed",
     IMPORT_EXIT_INCOMPLETE,
     ACCEPTED,
     1,
     {"n1@10.0.0.11=" PEOPLE_DIR "mixed.conf"}},
    {"people/root", IMPORT_EXIT_INCOMPLETE, ACCEPTED, 1, {"n1@10.0.0.11=" PEOPLE_DIR "root.conf"}},
    {"people/keeper", IMPORT_EXIT_OK, ACCEPTED, 1, {"n1@10.0.0.11=" PEOPLE_DIR "keeper.conf"}},
    {"people/fault",
     IMPORT_EXIT_INCOMPLETE,
     ACCEPTED,
     1,
     {"n1@10.0.0.11=" PEOPLE_DIR "fault.conf"}},
    {"people/later", IMPORT_EXIT_OK, ACCEPTED, 1, {"n1@10.0.0.11=" PEOPLE_DIR "later.conf"}},
    {"people/tunnel", IMPORT_EXIT_OK, ACCEPTED, 1, {"n1@10.0.0.11=" PEOPLE_DIR "tunnel.conf"}},
    {"people/first", IMPORT_EXIT_OK, ACCEPTED, 1, {"n1@10.0.0.11=" PEOPLE_DIR "first.conf"}},
    {"people/port", IMPORT_EXIT_INCOMPLETE, ACCEPTED, 1, {"n1@10.0.0.11=" PEOPLE_DIR "port.conf"}},
    {"people/prefix",
     IMPORT_EXIT_INCOMPLETE,
     ACCEPTED,
     1,
     {"n1@10.0.0.11=" PEOPLE_DIR "prefix.conf"}},
    {"people/marked", IMPORT_EXIT_OK, ACCEPTED, 1, {"n1@10.0.0.11=" PEOPLE_DIR "marked.conf"}},
    {"people/greek", IMPORT_EXIT_OK, ACCEPTED, 1, {"n1@10.0.0.11=" PEOPLE_DIR "greek.conf"}},
    {"people/beyond",
     IMPORT_EXIT_INCOMPLETE,
     ACCEPTED,
     1,
     {"n1@10.0.0.11=" PEOPLE_DIR "beyond.conf"}},
    {"people/zero", IMPORT_EXIT_OK, ACCEPTED, 1, {"n1@10.0.0.11=" PEOPLE_DIR "zero.conf"}},
    {"people/twice",
     IMPORT_EXIT_INCOMPLETE,
     ACCEPTED,
     1,
     {"n1@10.0.0.11=" PEOPLE_DIR "twice.conf"}},
    {"people/weights", IMPORT_EXIT_OK, ACCEPTED, 1, {"n1@10.0.0.11=" PEOPLE_DIR "weights.conf"}},
    {"people/shell", IMPORT_EXIT_OK, ACCEPTED, 1, {"n1@10.0.0.11=" PEOPLE_DIR "shell.conf"}},
    {"people/nameless",
     IMPORT_EXIT_INCOMPLETE,
     ACCEPTED,
     1,
     {"n1@10.0.0.11=" PEOPLE_DIR "nameless.conf"}},
    {"people/peers", IMPORT_EXIT_INCOMPLETE, ACCEPTED, 1, {PEOPLE_DIR "peers.conf"}},
    {"people/low",
     IMPORT_EXIT_INCOMPLETE,
     ACCEPTED,
     2,
     {PEOPLE_DIR "low1.conf", PEOPLE_DIR "low2.conf"}},
    {"people/bare", IMPORT_EXIT_INCOMPLETE, ACCEPTED, 1, {"n1@10.0.0.11=" PEOPLE_DIR "bare.conf"}},
    {"people/copied",
     IMPORT_EXIT_INCOMPLETE,
     ACCEPTED,
     1,
     {"n1@10.0.0.11=" PEOPLE_DIR "copied.conf"}},
    {"people/wide", IMPORT_EXIT_INCOMPLETE, REFUSED, 1, {"n1@10.0.0.11=" PEOPLE_DIR "wide.conf"}},
    {"people/returns",
     IMPORT_EXIT_INCOMPLETE,
     REFUSED,
     1,
     {"n1@10.0.0.11=" PEOPLE_DIR "returns.conf"}},
    {"people/secure",
     IMPORT_EXIT_INCOMPLETE,
     ACCEPTED,
     1,
     {"n1@10.0.0.11=" PEOPLE_DIR "secure.conf"}},
    {"people/odd", IMPORT_EXIT_INCOMPLETE, ACCEPTED, 1, {"n1@10.0.0.11=" PEOPLE_DIR "odd.conf"}},
    {"people/lanes", IMPORT_EXIT_INCOMPLETE, ACCEPTED, 1, {PEOPLE_DIR "lanes.conf"}},
    {"people/misspelt",
     IMPORT_EXIT_INCOMPLETE,
     ACCEPTED,
     1,
     {"n1@10.0.0.11=" PEOPLE_DIR "misspelt.conf"}},
    {"people/pair",
     IMPORT_EXIT_INCOMPLETE,
     ACCEPTED,
     2,
     {PEOPLE_DIR "pair1.conf", PEOPLE_DIR "pair2.conf"}},
};

static void test_output_matches_golden_files(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct outcome outcome = run_import(rows[i].requests, rows[i].count);
        compare_with_golden(rows[i].name, outcome.out);
        if (outcome.status != rows[i].status)
            fail_msg("%s: status %d", rows[i].name, outcome.status);
        if ((strstr(outcome.err, "Errors that reghad -t reports") == NULL) !=
            (rows[i].verdict == ACCEPTED))
            fail_msg("%s: %s", rows[i].name, outcome.err);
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

#define INSTANCE_BODY         "virtual_router_id 61\nvirtual_ipaddress {\n10.0.0.90/24\n}\n"
#define FRONT_INSTANCE(lines) "vrrp_instance front {\ninterface eth0\n" INSTANCE_BODY lines "}\n"
#define AUTH(lines)           "authentication {\n" lines "\n}\n"

static const struct text_row {
    const char *rule, *text;
    int status;
    const char *printed, *not_printed; /* Substrings of the output; NULL is not checked. */
} text_rows[] = {
    {"vrrp_strict off",
     "global_defs {\nvrrp_strict off\n}\n" FRONT_INSTANCE(AUTH("auth_type PASS\nauth_pass fern")),
     IMPORT_EXIT_INCOMPLETE, "vrrp_strict off: treated as on", "fern"},
    {"vrrp_strict on", "global_defs {\nvrrp_strict on\n}\n" FRONT_INSTANCE(""), IMPORT_EXIT_OK,
     "vrid = 61", "treated as on"},
    {"a misspelt block that begins as keywords do",
     "global_defs {\nnotification_emails {\na@b\n}\n}\n" FRONT_INSTANCE(""), IMPORT_EXIT_INCOMPLETE,
     "closes the enclosing block", "no email"},
    {"a block behind a keyword that has none", FRONT_INSTANCE("priority 120 {\n}\n"),
     IMPORT_EXIT_INCOMPLETE, "closes the enclosing block", NULL},
    {"the block of mail addresses",
     "global_defs {\nnotification_email {\na@b\n}\n}\n" FRONT_INSTANCE(""), IMPORT_EXIT_OK,
     "no email", NULL},
    {"blocks that are not carried",
     FRONT_INSTANCE("virtual_routes {\n}\nvirtual_rules {\n}\ntrack_file {\n}\ntrack_bfd {\n}\n"
                    "auth_hmac {\n}\n"),
     IMPORT_EXIT_INCOMPLETE, "HMAC authentication", "Invalid input"},
    {"an instance that is not closed",
     "vrrp_instance back {\ninterface eth0\n" INSTANCE_BODY FRONT_INSTANCE(""),
     IMPORT_EXIT_INCOMPLETE, "is missing, so keepalived reads the following lines", NULL},
    {"an instance in an unknown block", "site {\nrack {\n" FRONT_INSTANCE("") "}\n}\n",
     IMPORT_EXIT_INCOMPLETE, "vrrp_instance front (to line 9): not imported, because it is inside",
     NULL},
    {"global_defs in an unknown block",
     "site {\nglobal_defs {\nvrrp_version 3\n}\n}\n" FRONT_INSTANCE(""), IMPORT_EXIT_INCOMPLETE,
     "global_defs (to line 4): not imported, because it is inside", NULL},
    {"no interface for this node",
     "vrrp_instance front {\n@other interface eth0\n" INSTANCE_BODY "}\n", IMPORT_EXIT_INCOMPLETE,
     "has no interface", NULL},
    {"auth_type holds for a second block",
     FRONT_INSTANCE(AUTH("auth_type PASS\nauth_pass moss") AUTH("auth_pass fern")), IMPORT_EXIT_OK,
     "legacy_password = \"fern\"", "sends none"},
    {"auth_pass holds for a second block",
     FRONT_INSTANCE(AUTH("auth_pass fern") AUTH("auth_type PASS")), IMPORT_EXIT_OK,
     "legacy_password = \"fern\"", "sends none"},
    {"an unknown auth_type takes nothing back",
     FRONT_INSTANCE(AUTH("auth_type PASS\nauth_pass fern") AUTH("auth_type none")), IMPORT_EXIT_OK,
     "legacy_password = \"fern\"", "sends no"},
    {"an instance in an instance",
     FRONT_INSTANCE("vrrp_instance back {\nvirtual_router_id 62\n}\n"), IMPORT_EXIT_INCOMPLETE,
     "unknown block, not imported", NULL},
};

static void test_imports_keepalived_edge_cases(void **state)
{
    static const char *const requests[] = {"n1@10.0.0.11=text.conf"};
    struct keepalived_host_ops host = make_host();

    (void)state;
    host.read_file = read_text;
    for (size_t i = 0; i < ARRAY_SIZE(text_rows); i++) {
        struct text_row row = text_rows[i];
        host.owner = &row.text;
        struct outcome outcome = run_import_on(host, requests, 1);
        if (outcome.status != row.status || strstr(outcome.out, row.printed) == NULL ||
            (row.not_printed != NULL && strstr(outcome.out, row.not_printed) != NULL))
            fail_msg("%s: status %d\n%s", row.rule, outcome.status, outcome.out);
        free_outcome(&outcome);
    }
}

/* Every line on stderr also appears in the generated file. */
static void test_notes_appear_in_output_file(void **state)
{
    static const char *const requests[] = {GOLDEN_DIR "plain.conf"};
    struct outcome outcome = run_import(requests, 1);
    char *rest = outcome.err;

    (void)state;
    assert_non_null(strstr(outcome.err, "Needs manual review:\n"));
    for (char *line = strsep(&rest, "\n"); line != NULL; line = strsep(&rest, "\n"))
        assert_non_null(strstr(outcome.out, line));
    free_outcome(&outcome);
}

static void test_no_secret_in_notes(void **state)
{
    static const char *const secrets[] = {"s3cr", "forgotten", "not shown", "stray", "n0break"};
    static const char *const requests[] = {
        "a=" GOLDEN_DIR "plain.conf", "b=" GOLDEN_DIR "open.conf", "c=" GOLDEN_DIR "broken.conf",
        "d=" PEOPLE_DIR "copied.conf"};
    struct outcome outcome = run_import(requests, 4);

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(secrets); i++)
        assert_null(strstr(outcome.err, secrets[i]));
    free_outcome(&outcome);
}

static void test_rejects_invalid_import_arguments(void **state)
{
    static const char *const duplicate_names[] = {"a=" GOLDEN_DIR "web/n1.conf",
                                                  "a=" GOLDEN_DIR "web/n2.conf"};
    static const char *const missing_file[] = {"a=" GOLDEN_DIR "nowhere.conf"};
    struct outcome outcome = run_import(duplicate_names, 2);

    (void)state;
    assert_int_equal(outcome.status, IMPORT_EXIT_FAILED);
    assert_string_equal(outcome.out, "");
    assert_string_equal(
        outcome.err,
        "reghad: two nodes are named \"a\"; give each a name with --import NAME=FILE\n");
    free_outcome(&outcome);
    outcome = run_import(missing_file, 1);
    assert_int_equal(outcome.status, IMPORT_EXIT_FAILED);
    assert_non_null(strstr(outcome.err, "nowhere.conf: cannot be opened"));
    free_outcome(&outcome);
    outcome = run_import(missing_file, 0);
    assert_int_equal(outcome.status, IMPORT_EXIT_FAILED);
    free_outcome(&outcome);
}

/* Includes of several nodes. The tests run in a new directory. */

static void save(const char *path, const char *text)
{
    char *const absolute_path = realpath(".", NULL);
    char full_path[PATH_MAX];
    struct err err;

    assert_int_equal(
        strbuf_format_exact(full_path, sizeof(full_path), "%s/%s", absolute_path, path), 0);
    assert_int_equal(file_save_text(full_path, text, 0600, FILE_SAVE_MAKE_PARENTS, &err), 0);
    free(absolute_path);
}

static int enter_new_directory(void **state)
{
    char dir[] = "/tmp/regha-import-XXXXXX";

    *state = realpath(".", NULL);
    assert_int_equal(chdir(mkdtemp(dir)), 0);
    save("n1/conf.d/front.conf", FRONT_INSTANCE("priority 150\n"));
    save("n2/conf.d/front.conf", FRONT_INSTANCE("priority 120\n"));
    return 0;
}

static int remove_entry(const char *path, const struct stat *status, int kind, struct FTW *walk)
{
    (void)status;
    (void)kind;
    (void)walk;
    return remove(path);
}

static int remove_directory(void **state)
{
    char *const dir = realpath(".", NULL);
    const int r = chdir(*state) < 0 ? -1 : nftw(dir, remove_entry, 8, FTW_DEPTH | FTW_PHYS);

    free(dir);
    free(*state);
    return r;
}

/* Both nodes have a keepalived.conf with only this include. */
static struct outcome import_with_include(const char *first_path, const char *second_path,
                                          const char *pattern)
{
    char text[PATH_MAX], first[64], second[64];

    snprintf(text, sizeof(text), "include %s\n", pattern);
    save(first_path, text);
    save(second_path, text);
    snprintf(first, sizeof(first), "n1@10.0.0.11=%s", first_path);
    snprintf(second, sizeof(second), "n2@10.0.0.12=%s", second_path);
    return run_import((const char *[]){first, second}, 2);
}

static void test_each_node_gets_the_includes_of_its_copy(void **state)
{
    static const char *const patterns[] = {"/etc/keepalived/conf.d/*.conf", "conf.d/*.conf"};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(patterns); i++) {
        struct outcome outcome =
            import_with_include("n1/keepalived.conf", "n2/keepalived.conf", patterns[i]);

        assert_int_equal(outcome.status, IMPORT_EXIT_OK);
        assert_non_null(strstr(outcome.out, "priority = 150"));
        assert_non_null(strstr(outcome.out, "priority = 120"));
        free_outcome(&outcome);
    }
}

static void assert_incomplete(struct outcome outcome, const char *message)
{
    if (outcome.status != IMPORT_EXIT_INCOMPLETE || !strstr(outcome.err, message))
        fail_msg("status %d\n%s", outcome.status, outcome.err);
    free_outcome(&outcome);
}

static void test_includes_of_the_wrong_node_are_reported(void **state)
{
    char *const local_file = realpath("n1/conf.d/front.conf", NULL);

    (void)state;
    assert_incomplete(
        import_with_include("n1/keepalived.conf", "n2.conf", "/etc/keepalived/conf.d/*.conf"),
        "n2.conf:1: /etc/keepalived/conf.d/*.conf: no file beside this copy");
    assert_incomplete(
        import_with_include("n1/keepalived.conf", "n1/n2.conf", "conf.d/*.conf"),
        "n2.conf:1: n1/conf.d/front.conf: the same file was included for several nodes");
    assert_incomplete(import_with_include("n1/keepalived.conf", "n2/keepalived.conf", local_file),
                      "this machine's file was included for another node");
    free(local_file);
}

static void test_own_file_includes_any_path(void **state)
{
    char text[PATH_MAX], *const local_file = realpath("n1/conf.d/front.conf", NULL);

    (void)state;
    snprintf(text, sizeof(text), "include %s\n", local_file);
    save("keepalived.conf", text);
    struct outcome outcome = run_import((const char *[]){"keepalived.conf"}, 1);
    assert_int_equal(outcome.status, IMPORT_EXIT_OK);
    assert_non_null(strstr(outcome.out, "vrid = 61"));
    free_outcome(&outcome);
    free(local_file);
}

#define IN_NEW_DIRECTORY(test)                                                                     \
    cmocka_unit_test_setup_teardown(test, enter_new_directory, remove_directory)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_output_matches_golden_files),
        cmocka_unit_test(test_imports_keepalived_edge_cases),
        cmocka_unit_test(test_notes_appear_in_output_file),
        cmocka_unit_test(test_no_secret_in_notes),
        cmocka_unit_test(test_rejects_invalid_import_arguments),
        IN_NEW_DIRECTORY(test_each_node_gets_the_includes_of_its_copy),
        IN_NEW_DIRECTORY(test_includes_of_the_wrong_node_are_reported),
        IN_NEW_DIRECTORY(test_own_file_includes_any_path),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
