/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests that every configuration in the documentation is valid, and that the error messages in the
 * manual match the real ones.
 *
 * A configuration is a code block in a .md file that sets both nodes and virtual_routers, or a whole
 * .conf file in etc. A block that begins with another key is a fragment, which is validated inside a
 * minimal configuration.
 */
#include <glob.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/file.h"
#include "base/macro.h"
#include "supervisord/settings/keys.h"
#include "tests/supervisord/host_fixture.h"

#define ROOT           "../../.."
#define YAML_DIR       "tests/golden/settings/documents"
#define FILE_MAX_BYTES (1024 * 1024)
#define BLOCK_BYTES    16384
#define FENCE          "```"
#define ERRORS_MARKER  "<!-- errors -->\n\n"

static void write_file(const char *path, const char *text)
{
    FILE *out = fopen(path, "w");

    assert_non_null(out);
    fputs(text, out);
    assert_int_equal(fclose(out), 0);
}

static void check_configuration(const char *where, const char *text)
{
    struct host_fixture fixture = {.dir = YAML_DIR};
    const struct settings_host_ops host = host_fixture_settings(&fixture);
    char path[] = "/tmp/regha-document-XXXXXX", *messages = NULL;
    size_t messages_bytes = 0;
    FILE *out = open_memstream(&messages, &messages_bytes);
    struct settings *settings = NULL;
    const int fd = mkstemp(path);

    assert_true(fd >= 0 && out);
    close(fd);
    write_file(path, text);
    const int result = settings_read(path, &host, out, out, &settings);
    fclose(out);
    unlink(path);
    if (result < 0)
        fail_msg("%s: %s", where, messages);
    free(messages);
    settings_free(settings);
}

#define NODES                                                                                      \
    "nodes = ( { name = \"n1\"; address = \"10.0.0.11\"; },\n"                                     \
    "          { name = \"n2\"; address = \"10.0.0.12\"; } );\n"
#define OPEN_ROUTER   NODES "virtual_routers = ( { vrid = 51; addresses = ( \"10.0.0.100\" );\n"
#define MINIMAL       OPEN_ROUTER "} );\n"
#define OPEN_REGISTRY MINIMAL "registries = ( { config = \"/etc/docker/registry/config.yml\";\n"

/* The text around a fragment, by the group that has the fragment's first key. */
static const struct {
    const char *group, *subgroup, *before, *after;
} surroundings[] = {
    {NULL, NULL, MINIMAL, ""},
    {"virtual_routers", NULL, OPEN_ROUTER,
     "} );\nprobes = ( { name = \"minio-here\"; type = \"tcp\"; url = \"tcp://127.0.0.1:9000\"; } );"},
    {"registries", NULL, OPEN_REGISTRY, "} );"},
    {"registries", "gc", OPEN_REGISTRY "gc = {\n", "}; } );"},
};

/* Validates a block that begins with "KEY =" and contains a semicolon. Returns false for others. */
static bool check_fragment(const char *where, const char *block)
{
    char name[64], equals[2], text[2 * BLOCK_BYTES];

    if (sscanf(block, " %63[a-z_] %1[=]", name, equals) != 2 || !strchr(block, ';'))
        return false;
    for (size_t i = 0; i < ARRAY_SIZE(surroundings); i++) {
        const struct config_key *keys = settings_keys_get_root_table();
        if (surroundings[i].group)
            keys = config_key_find(keys, surroundings[i].group)->members;
        if (surroundings[i].subgroup)
            keys = config_key_find(keys, surroundings[i].subgroup)->members;
        if (!config_key_find(keys, name))
            continue;
        const char *before = strstr(block, "virtual_routers = ") ? NODES : surroundings[i].before;
        if (strstr(block, "depends = \"bucket\"")) /* Only a registry has that derived probe. */
            before = OPEN_REGISTRY "} );\n";
        snprintf(text, sizeof(text), "%s%s%s", before, block, surroundings[i].after);
        check_configuration(where, text);
        return true;
    }
    fail_msg("%s: the key %s is unknown, or its group is not in `surroundings`", where, name);
    return false;
}

/* Returns true if the block is a configuration or a fragment of one. */
static bool check_block(const char *where, const char *block)
{
    if (!strstr(block, "nodes = ") || !strstr(block, "virtual_routers = "))
        return check_fragment(where, block);
    check_configuration(where, block);
    return true;
}

/* Code blocks in a list item are indented. */
static bool is_fence(const char *line)
{
    return strncmp(line + strspn(line, " "), FENCE, strlen(FENCE)) == 0;
}

/* Returns the line after `line`, or NULL at the end. */
static const char *next_line(const char *line)
{
    line = strchr(line, '\n');
    return line && line[1] ? line + 1 : NULL;
}

static void add_line(char block[BLOCK_BYTES], const char *line)
{
    const size_t used = strlen(block);

    assert_true(used + strcspn(line, "\n") + 2 < BLOCK_BYTES);
    snprintf(block + used, BLOCK_BYTES - used, "%.*s\n", (int)strcspn(line, "\n"), line);
}

/* Extracts the fenced code block that begins at `line`, and returns its closing line. */
static const char *extract_block(const char *line, char block[BLOCK_BYTES])
{
    block[0] = '\0';
    assert_true(is_fence(line));
    while ((line = next_line(line)) && !is_fence(line))
        add_line(block, line);
    assert_non_null(line);
    return line;
}

static size_t check_page(const char *path, const char *text)
{
    char block[BLOCK_BYTES];
    size_t count = 0;

    for (const char *line = text; line; line = next_line(line)) {
        const bool shows_errors = strncmp(line, ERRORS_MARKER, strlen(ERRORS_MARKER)) == 0;

        if (shows_errors)
            line += strlen(ERRORS_MARKER);
        if (!is_fence(line))
            continue;
        line = extract_block(line, block);
        if (!shows_errors)
            count += check_block(path, block);
    }
    return count;
}

static size_t check_markdown(const char *path, const char *text)
{
    char block[BLOCK_BYTES] = "";
    size_t count = 0;

    for (const char *line = text; line; line = next_line(line)) {
        const bool is_inside = strncmp(line, "    ", 4) == 0;
        if (is_inside)
            add_line(block, line);
        if (is_inside && next_line(line))
            continue;
        count += check_block(path, block);
        block[0] = '\0';
    }
    return count;
}

static size_t check_whole_file(const char *path, const char *text)
{
    check_configuration(path, text);
    return 1;
}

static size_t check_all(const char *pattern, size_t (*check)(const char *path, const char *text))
{
    glob_t found;
    size_t count = 0;

    assert_int_equal(glob(pattern, 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        struct file file;
        struct err err;
        assert_int_equal(file_read(found.gl_pathv[i], FILE_MAX_BYTES, &file, &err), 0);
        count += check(found.gl_pathv[i], file.bytes);
        file_free(&file);
    }
    globfree(&found);
    return count;
}

static void test_configs_in_man_pages_are_valid(void **state)
{
    (void)state;
    assert_true(check_all("man/*.md", check_page) >= 8);
}

static void test_configs_in_markdown_are_valid(void **state)
{
    (void)state;
    assert_true(check_all("*.md", check_markdown) + check_all("*.md", check_page) >= 1);
}

static void test_sample_configs_are_valid(void **state)
{
    (void)state;
    assert_true(check_all("etc/*.conf", check_whole_file) >= 1);
}

/* Joins continuation lines, which are indented by four spaces. */
static void unfold(char *text)
{
    char *fold;

    while ((fold = strstr(text, "\n    ")))
        memmove(fold + 1, fold + 5, strlen(fold + 5) + 1), *fold = ' ';
}

/* The block holds a configuration, an empty line, and the expected error messages. */
static void check_documented_errors(char *block)
{
    struct host_fixture fixture = {.dir = YAML_DIR};
    const struct settings_host_ops host = host_fixture_settings(&fixture);
    char dir[] = "/tmp/regha-document-XXXXXX", messages[4096] = "";
    char *split = strstr(block, "\n\n");
    struct settings *settings = NULL;
    FILE *out = fmemopen(messages, sizeof(messages), "w");

    assert_non_null(split);
    split[1] = '\0';
    unfold(split + 2);
    assert_non_null(mkdtemp(dir));
    assert_int_equal(chdir(dir), 0);
    write_file("regha.conf", block);
    assert_int_not_equal(settings_read("regha.conf", &host, out, NULL, &settings), 0);
    fclose(out);
    unlink("regha.conf");
    rmdir(dir);
    assert_string_equal(messages, split + 2);
}

static void test_documented_errors_match_real_ones(void **state)
{
    char block[BLOCK_BYTES];
    struct file file;
    struct err err;

    (void)state;
    assert_int_equal(file_read("man/regha.conf.5.md", FILE_MAX_BYTES, &file, &err), 0);
    const char *marker = strstr(file.bytes, ERRORS_MARKER);
    assert_non_null(marker);
    extract_block(marker + strlen(ERRORS_MARKER), block);
    file_free(&file);
    check_documented_errors(block);
}

static int enter_root(void **state)
{
    (void)state;
    return chdir(ROOT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_configs_in_man_pages_are_valid),
        cmocka_unit_test(test_configs_in_markdown_are_valid),
        cmocka_unit_test(test_sample_configs_are_valid),
        /* Must run last, because it changes the directory. */
        cmocka_unit_test(test_documented_errors_match_real_ones),
    };

    return cmocka_run_group_tests(tests, enter_root, NULL);
}
