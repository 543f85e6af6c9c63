/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the exact error messages for invalid configurations, and the effective settings of valid
 * ones.
 *
 * Each tests/golden/settings/NAME.conf is read; NAME.expected holds the errors, or the warnings and
 * the dump. REGHA_WRITE_GOLDEN=1 rewrites those files; review them with git diff.
 */
#include <errno.h>
#include <glob.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/file.h"
#include "base/macro.h"
#include "supervisord/settings/host.h"
#include "supervisord/settings/keys.h"
#include "tests/supervisord/host_fixture.h"

#define GOLDEN_DIR     "../../golden/settings"
#define FILE_MAX_BYTES (1024 * 1024)
#define PATH_BYTES     256

/* Reads a configuration and returns all output: the errors, or the warnings and the dump. */
static char *read_and_capture_output(const char *path, struct host_fixture *fixture,
                                     struct settings **ret_settings)
{
    const struct settings_host_ops host = host_fixture_settings(fixture);
    char *output = NULL;
    size_t output_bytes = 0;
    FILE *out = open_memstream(&output, &output_bytes);
    struct settings *settings = NULL;

    assert_non_null(out);
    const int result = settings_read(path, &host, out, out, &settings);
    if (result == 0)
        settings_dump(settings, out);
    assert_int_equal(fclose(out), 0);
    assert_int_equal(settings == NULL, result == -EINVAL);
    if (ret_settings)
        *ret_settings = settings;
    else
        settings_free(settings);
    return output;
}

static void write_file(const char *path, const char *bytes, size_t length_bytes)
{
    FILE *out = fopen(path, "w");

    assert_non_null(out);
    assert_int_equal(fwrite(bytes, 1, length_bytes, out), length_bytes);
    assert_int_equal(fclose(out), 0);
}

static void check_golden(const char *path, const char *output)
{
    struct file file;
    struct err err;

    if (getenv("REGHA_WRITE_GOLDEN"))
        write_file(path, output, strlen(output));
    if (file_read(path, FILE_MAX_BYTES, &file, &err) < 0)
        fail_msg("%s %s", path, err.text);
    if (strcmp(output, file.bytes) != 0)
        fail_msg("%s: got\n%s\nwant\n%s", path, output, file.bytes);
    file_free(&file);
}

/* The file name selects the behavior of the simulated host. */
static struct host_fixture fixture_for(const char *path)
{
    return (struct host_fixture){.dir = ".",
                                 .lacks_node_address = strstr(path, "elsewhere") != NULL,
                                 .facts_are_unknown = strstr(path, "early") != NULL,
                                 .release = strstr(path, "release-2")   ? 2
                                            : strstr(path, "release-3") ? 3
                                                                        : 0,
                                 .key_result = strstr(path, "keyless")      ? -ENOENT
                                               : strstr(path, "hidden-key") ? -EACCES
                                               : strstr(path, "open-key")   ? -EPERM
                                                                            : 0};
}

static size_t for_each_golden_config(void (*visit)(const char *path))
{
    glob_t found;

    assert_int_equal(glob("*.conf", 0, NULL, &found), 0);
    const size_t count = found.gl_pathc;
    for (size_t i = 0; i < count; i++)
        visit(found.gl_pathv[i]);
    globfree(&found);
    return count;
}

static void check_golden_config(const char *path)
{
    struct host_fixture fixture = fixture_for(path);
    char expected[PATH_BYTES];

    snprintf(expected, sizeof(expected), "%.*s.expected", (int)(strlen(path) - strlen(".conf")),
             path);
    char *output = read_and_capture_output(path, &fixture, NULL);
    check_golden(expected, output);
    free(output);
}

static void test_output_matches_golden_files(void **state)
{
    (void)state;
    assert_true(for_each_golden_config(check_golden_config) >= 10);
}

/*
 * Compares two routers, ignoring the addresses of their lists and whether the interface was
 * guessed.
 */
static void check_same_router(const struct settings_router *a, const struct settings_router *b)
{
    struct settings_router one, other;

    assert_int_equal(a->priority_count, b->priority_count);
    assert_memory_equal(a->priorities, b->priorities, a->priority_count * sizeof(*a->priorities));
    memcpy(&one, a, sizeof(one));
    memcpy(&other, b, sizeof(other));
    assert_memory_equal(a->lb_ports, b->lb_ports, a->lb_port_count * sizeof(*a->lb_ports));
    one.lb_ports = other.lb_ports = NULL;
    one.priorities = other.priorities = NULL;
    one.is_interface_guessed = other.is_interface_guessed = false;
    assert_memory_equal(&one, &other, sizeof(one));
}

/* Compares two registries, ignoring the addresses of their retention rules. */
static void check_same_registry(const struct settings_registry *a,
                                const struct settings_registry *b)
{
    struct settings_registry copy;

    memcpy(&copy, b, sizeof(copy));
    copy.gc.retention_rules = a->gc.retention_rules;
    copy.is_gc_interval_set = a->is_gc_interval_set; /* The dump also has the default. */
    assert_memory_equal(a, &copy, sizeof(copy));
    assert_memory_equal(a->gc.retention_rules, b->gc.retention_rules,
                        a->gc.retention_rule_count * sizeof(*a->gc.retention_rules));
}

static void check_same(const struct settings *a, const struct settings *b)
{
    assert_memory_equal(&a->cluster, &b->cluster, sizeof(a->cluster));
    assert_memory_equal(&a->policy, &b->policy, sizeof(a->policy));
    assert_memory_equal(&a->control, &b->control, sizeof(a->control));
    assert_memory_equal(&a->metrics, &b->metrics, sizeof(a->metrics));
    assert_int_equal(a->self_index, b->self_index);
    assert_int_equal(a->node_count, b->node_count);
    assert_int_equal(a->router_count, b->router_count);
    assert_int_equal(a->probe_count, b->probe_count);
    assert_int_equal(a->registry_count, b->registry_count);
    assert_memory_equal(a->nodes, b->nodes, a->node_count * sizeof(*a->nodes));
    for (size_t i = 0; i < a->router_count; i++)
        check_same_router(&a->routers[i], &b->routers[i]);
    assert_memory_equal(a->probes, b->probes, a->probe_count * sizeof(*a->probes));
    for (size_t i = 0; i < a->registry_count; i++)
        check_same_registry(&a->registries[i], &b->registries[i]);
}

/* A dump must parse back to the same settings. */
static void check_dump_round_trip(const char *path)
{
    struct host_fixture fixture = fixture_for(path);
    char dumped[] = "/tmp/regha-settings-XXXXXX";
    struct settings *settings, *again;
    char *output = read_and_capture_output(path, &fixture, &settings);

    free(output);
    if (!settings || fixture.facts_are_unknown) {
        settings_free(settings);
        return;
    }
    const int fd = mkstemp(dumped);
    assert_true(fd >= 0);
    FILE *out = fdopen(fd, "w");
    settings_dump(settings, out);
    assert_int_equal(fclose(out), 0);
    output = read_and_capture_output(dumped, &fixture, &again);
    unlink(dumped);
    if (!again)
        fail_msg("%s: the dump does not read back:\n%s", path, output);
    check_same(settings, again);
    free(output);
    settings_free(settings);
    settings_free(again);
}

static void test_dump_parses_back_to_same_settings(void **state)
{
    (void)state;
    for_each_golden_config(check_dump_round_trip);
}

static void test_key_descriptions_match_golden_file(void **state)
{
    char *output = NULL;
    size_t output_bytes = 0;
    FILE *out = open_memstream(&output, &output_bytes);

    (void)state;
    settings_write_key_reference(out);
    fclose(out);
    check_golden("keys.expected", output);
    free(output);
}

/* Defaults are strings too, so each must be a valid value of its key. */
static void check_defaults(const struct config_key *keys)
{
    static union {
        struct settings settings;
        struct settings_router router;
        struct settings_registry registry;
        struct probe_params probe;
    } scratch;

    for (const struct config_key *key = keys; key->name; key++) {
        if (key->members)
            check_defaults(key->members);
        if (!key->default_text || key->kind == CONFIG_KEY_KIND_GROUP)
            continue;
        memset(&scratch, 0, sizeof(scratch));
        const bool stored = key->arity == CONFIG_KEY_ARITY_SINGLE_VALUE
                                ? config_key_parse_and_store(key, key->default_text, &scratch)
                                : config_key_list_append(key, key->default_text, &scratch);
        if (!stored)
            fail_msg("the default %s of %s is not allowed", key->default_text, key->name);
        assert_non_null(key->help);
    }
}

static void test_every_default_is_valid(void **state)
{
    (void)state;
    check_defaults(settings_keys_get_root_table());
}

struct output_row {
    const char *rule;
    const char *path;
    const char *output;
};

static void expect_output(const struct output_row *row)
{
    struct host_fixture fixture = {.dir = "."};
    char *output = read_and_capture_output(row->path, &fixture, NULL);

    if (strcmp(output, row->output) != 0)
        fail_msg("%s: got %s, want %s", row->rule, output, row->output);
    free(output);
}

static void test_reports_unreadable_path(void **state)
{
    static const struct output_row rows[] = {
        {"no file", "none", "none: cannot be opened: No such file or directory\n"},
        {"a folder", "/", "/: is a directory, must be a file\n"},
        {"a device", "/dev/null", "/dev/null: is a device or a socket, must be a file\n"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        expect_output(&rows[i]);
}

static void make_path(char path[PATH_BYTES], const char *dir, const char *name)
{
    snprintf(path, PATH_BYTES, "%s/%s", dir, name);
}

static void expect_output_contains(const char *path, const char *want)
{
    struct host_fixture fixture = {.dir = "."};
    char *output = read_and_capture_output(path, &fixture, NULL);

    /* Only a substring is compared, because the temporary directory's name varies. */
    if (!strstr(output, want))
        fail_msg("%s: got %s, want %s", path, output, want);
    free(output);
}

/* Special files that cannot be stored in the repository. */
static void test_rejects_special_or_oversized_files(void **state)
{
    char dir[] = "/tmp/regha-settings-XXXXXX", path[PATH_BYTES], other[PATH_BYTES];
    char *big = calloc(1, FILE_MAX_BYTES + 2);

    (void)state;
    assert_non_null(big);
    assert_non_null(mkdtemp(dir));
    make_path(path, dir, "strange.conf");
    assert_int_equal(mkfifo(path, 0600), 0);
    expect_output_contains(path, "strange.conf: is a FIFO, must be a file\n");
    unlink(path);
    write_file(path, "", 0);
    expect_output_contains(path, "strange.conf: is empty\n");
    memset(big, ' ', FILE_MAX_BYTES + 1);
    write_file(path, big, FILE_MAX_BYTES + 1);
    expect_output_contains(path, "strange.conf: has 1048577 bytes, must have at most 1048576\n");
    write_file(path, "nodes = (\n\0);", 13);
    expect_output_contains(path, "strange.conf:2: contains a NUL byte, must be a text file\n");
    write_file(path, "\n@include \".\"\n", 14);
    expect_output_contains(path, "/. is a directory, must be a file\n");
    write_file(path, "@include \"fifo\"\n", 16);
    make_path(other, dir, "fifo");
    assert_int_equal(mkfifo(other, 0600), 0);
    expect_output_contains(path, "/fifo is a FIFO, must be a file\n");
    unlink(other);
    write_file(path, "@include \"strange.conf\"\n", 24);
    expect_output_contains(path, "@include: files are nested too deeply; the limit is 8 levels\n");
    unlink(path);
    rmdir(dir);
    free(big);
}

static void add_text(char *text, size_t size_bytes, const char *more)
{
    const size_t used = strlen(text);

    snprintf(text + used, size_bytes - used, "%s", more);
}

/* Tests the maximum number of includes, one more than that, and the limit on their total size. */
static void test_limits_number_and_size_of_includes(void **state)
{
    char dir[] = "/tmp/regha-settings-XXXXXX", path[PATH_BYTES], part[PATH_BYTES];
    char text[65 * sizeof("@include \"part\"\n")] = "";
    char *big = calloc(1, FILE_MAX_BYTES / 2 + 2);

    (void)state;
    assert_non_null(big);
    assert_non_null(mkdtemp(dir));
    make_path(path, dir, "many.conf");
    make_path(part, dir, "part");
    write_file(part, "# nothing\n", 10);
    for (int i = 0; i < 64; i++)
        add_text(text, sizeof(text), "@include \"part\"\n");
    write_file(path, text, strlen(text));
    expect_output_contains(path, "many.conf:1: nodes: is missing");
    add_text(text, sizeof(text), "@include \"part\"\n");
    write_file(path, text, strlen(text));
    expect_output_contains(path,
                           "many.conf:65: @include: too many included files; the limit is 64\n");
    memset(big, ' ', FILE_MAX_BYTES / 2 + 1);
    write_file(part, big, FILE_MAX_BYTES / 2 + 1);
    expect_output_contains(path,
                           "many.conf:2: @include: all files together exceed 1048576 bytes\n");
    unlink(part);
    unlink(path);
    rmdir(dir);
    free(big);
}

/* The documented maximum number of probes must not hit an undocumented limit. */
static void test_accepts_max_number_of_probes(void **state)
{
    char path[] = "/tmp/regha-settings-XXXXXX";
    struct host_fixture fixture = {.dir = "."};
    FILE *out = fdopen(mkstemp(path), "w");

    (void)state;
    fputs("nodes = ( { name = \"n1\"; address = \"10.0.0.11\"; } );\n"
          "virtual_routers = ( { vrid = 51; addresses = ( \"10.0.0.100\" ); } );\nprobes = ( ",
          out);
    for (int i = 0; i < SETTINGS_PROBES_MAX; i++)
        fprintf(out,
                "%s{ name = \"p%d\"; type = \"file\"; url = \"file:///tmp\"; interval = \"10s\"; "
                "timeout = \"5s\"; rise = 2; fall = 3; scope = \"local\"; mount = false; "
                "tls_verify = true; max_age = \"9h\"; }",
                i ? ",\n" : "", i);
    fputs(" );\n", out);
    fclose(out);
    char *output = read_and_capture_output(path, &fixture, NULL);
    assert_null(strstr(output, "too many"));
    assert_non_null(strstr(output, "p1023"));
    free(output);
    unlink(path);
}

static void test_truncates_long_error_list(void **state)
{
    char path[] = "/tmp/regha-settings-XXXXXX";
    const int fd = mkstemp(path);
    struct host_fixture fixture = {.dir = "."};
    FILE *out = fdopen(fd, "w");

    (void)state;
    for (int i = 0; i < 10000; i++)
        fprintf(out, "x%d = 1;\n", i);
    fclose(out);
    char *output = read_and_capture_output(path, &fixture, NULL);
    assert_non_null(strstr(output, ":1: x0: unknown"));
    assert_non_null(strstr(output, ":499: x498: unknown"));
    /* The remaining unknown keys, plus the missing nodes and virtual_routers. */
    assert_non_null(strstr(output, "... and 9502 more\n"));
    free(output);
    out = fopen(path, "a");
    fputs("one_more = 1;\n", out);
    fclose(out);
    expect_output_contains(path, ":10001: too many settings in one group; the limit is 10000\n");
    unlink(path);
}

/* The derived secret is in the registry's environment, but not in the dump. */
static void test_derived_secret_is_not_printed(void **state)
{
    struct host_fixture fixture = {.dir = "."};
    struct settings *settings;
    char *output = read_and_capture_output("shortest.conf", &fixture, &settings);
    const struct registry_params *params = &settings->registries[0].params;
    static const char name[] = "REGISTRY_HTTP_SECRET=";

    (void)state;
    assert_true(settings->registries[0].has_generated_secret);
    assert_memory_equal(params->environment, name, sizeof(name) - 1);
    assert_int_equal(params->environment_bytes, sizeof(name) + 64);
    assert_null(strstr(output, params->environment + sizeof(name) - 1));
    assert_non_null(strstr(output, "(derived from the cluster key)"));
    free(output);
    settings_free(settings);
}

static void test_writes_launcher_policy_and_port_list(void **state)
{
    struct host_fixture fixture = {.dir = "."};
    struct settings *settings;
    char *output = read_and_capture_output("shortest.conf", &fixture, &settings);
    char text[512] = "";
    FILE *out = fmemopen(text, sizeof(text), "w");

    (void)state;
    settings_write_allowlist(settings, out);
    fclose(out);
    assert_string_equal(text, "# name user binary\n"
                              "registry docker-registry /usr/bin/docker-registry\n");
    out = fmemopen(text, sizeof(text), "w");
    const struct settings_host_ops host = host_fixture_settings(&fixture);
    settings_write_firewall_ports(settings, &host, out);
    fclose(out);
    check_golden("ports.expected", text);
    free(output);
    settings_free(settings);
}

/* Errors in a string are reported with a line number, if any, and without a file name. */
static void test_validates_config_string(void **state)
{
    struct host_fixture fixture = {.dir = "."};
    const struct settings_host_ops host = host_fixture_settings(&fixture);
    char *output = NULL;
    size_t output_bytes = 0;
    FILE *out = open_memstream(&output, &output_bytes);

    (void)state;
    settings_validate_text(
        "nodes = ( { name = \"n1\"; address = \"10.0.0.11\"; } );\n"
        "virtual_routers = ( { vrid = 51; addresses = ( \"10.0.0.100\" ); } );\n",
        &host, out);
    assert_int_equal(ftell(out), 0);
    settings_validate_text("nodes = ();\nmetrics = { port = 9652; };\n", &host, out);
    settings_validate_text("", &host, out);
    fclose(out);
    assert_non_null(strstr(output, "line 1: nodes: has 0 elements"));
    assert_non_null(
        strstr(output, "\nline 2: metrics.port: is 9652, must differ from cluster.port"));
    assert_non_null(strstr(output, "\nis empty\n"));
    free(output);
}

static int enter_golden_dir(void **state)
{
    (void)state;
    return chdir(GOLDEN_DIR);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_output_matches_golden_files),
        cmocka_unit_test(test_dump_parses_back_to_same_settings),
        cmocka_unit_test(test_key_descriptions_match_golden_file),
        cmocka_unit_test(test_every_default_is_valid),
        cmocka_unit_test(test_reports_unreadable_path),
        cmocka_unit_test(test_rejects_special_or_oversized_files),
        cmocka_unit_test(test_accepts_max_number_of_probes),
        cmocka_unit_test(test_truncates_long_error_list),
        cmocka_unit_test(test_limits_number_and_size_of_includes),
        cmocka_unit_test(test_validates_config_string),
        cmocka_unit_test(test_derived_secret_is_not_printed),
        cmocka_unit_test(test_writes_launcher_policy_and_port_list),
    };

    return cmocka_run_group_tests(tests, enter_golden_dir, NULL);
}
