/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/supervisord/simulation/config.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "base/strbuf.h"
#include "supervisord/tools/admin/config/stage.h"
#include "tests/supervisord/host_fixture.h"
#include "tests/supervisord/replace.h"
#include "tests/supervisord/simulation/disk.h"
#include "tests/supervisord/simulation/scheduler.h"
#include "tests/supervisord/simulation/trace.h"

#define STAGED_PATH "/run/staged.conf"
#define CONFIG_YML                                                                                 \
    "version: 0.1\n"                                                                               \
    "storage: {s3: {bucket: images, region: us-east-1}}\n"                                         \
    "http: {addr: \":5000\", secret: s}\n"

REPLACE(admin_stage_parse);
REPLACE(admin_stage_validate);
REPLACE(settings_free);

const char *const sim_config_paths[SIM_FILE_COUNT] = {
    [SIM_FILE_NOTES] = ADMIN_REGHA_DIR "/notes",
    [SIM_FILE_REGHA_CONF] = ADMIN_REGHA_CONF,
    [SIM_FILE_CONFIG_YML] = "/etc/docker/registry/config.yml",
};

void sim_config_write_first_files(struct sim_machine *machine, unsigned nodes)
{
    char text[1024];
    struct strbuf conf = strbuf_from_buffer(text, sizeof(text));
    const char *separator = "nodes = (\n";

    SIM_FOR_EACH_MACHINE (node, nodes) {
        strbuf_format(&conf, "%s { name = \"%s\"; address = \"%s\"; }", separator, node->name,
                      node->address);
        separator = ",\n";
    }
    strbuf_format(
        &conf,
        "\n);\nvirtual_routers = ( { vrid = 51; addresses = ( \"10.0.0.100\" ); } );\n"
        "registries = ( { config = \"%s\"; require_login = false; mode = \"active-active\"; } );\n",
        sim_config_paths[SIM_FILE_CONFIG_YML]);
    sim_disk_write(machine->disk, ADMIN_REGHA_CONF, text, 0644);
    sim_disk_write(machine->disk, sim_config_paths[SIM_FILE_CONFIG_YML], CONFIG_YML, 0644);
    sim_disk_write(machine->disk, sim_config_paths[SIM_FILE_NOTES], "\n", 0600);
    sim_disk_write(machine->disk, ADMIN_REGHA_DIR "/cluster.key",
                   "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef\n", 0600);
}

const char *sim_config_get_text(const struct admin_snapshot *files, enum sim_file file)
{
    const struct admin_file *entry = admin_snapshot_find(files, sim_config_paths[file]);

    return entry ? entry->data : "";
}

/* Returns the nodes whose entry in regha.conf contains `word`. */
static unsigned find_nodes(const struct admin_snapshot *files, const char *word)
{
    static const char prefix[] = "name = \"n";
    const char *text = sim_config_get_text(files, SIM_FILE_REGHA_CONF);
    unsigned nodes = 0;

    while ((text = strstr(text, prefix))) {
        text += strlen(prefix);
        if (memmem(text, strcspn(text, "}"), word, strlen(word)))
            nodes |= 1u << (*text - '1');
    }
    return nodes;
}

unsigned sim_config_get_nodes(const struct admin_snapshot *files)
{
    return find_nodes(files, "address");
}

unsigned sim_config_get_witnesses(const struct admin_snapshot *files)
{
    return find_nodes(files, "witness");
}

/* Parsing. */

static int find_own_address(void *owner, const struct address *address, char interface[IFNAMSIZ])
{
    char text[ADDRESS_TEXT_BYTES];

    (void)owner;
    if (strcmp(address_format_host(address, text), sim_current_machine()->address) != 0)
        return -ENOENT;
    snprintf(interface, IFNAMSIZ, "eth0");
    return 0;
}

static int get_registry_info(void *owner, const struct registry_params *params,
                             const struct registry_config_info **ret_info)
{
    struct host_fixture *host = owner;
    struct err err;

    (void)params;
    if (registry_yaml_parse(CONFIG_YML, strlen(CONFIG_YML), &host->facts[0], &err) < 0)
        sim_fail("simulator", "config.yml: %s", err.text);
    *ret_info = &host->facts[0];
    return 0;
}

static struct settings *read_settings(const char *text)
{
    static struct host_fixture host;
    struct settings_host_ops ops = host_fixture_settings(&host);
    struct settings *settings = NULL;

    ops.find_interface_by_address = find_own_address;
    ops.get_registry_info = get_registry_info;
    sim_disk_write(sim_current_machine()->disk, STAGED_PATH, text, 0600);
    return settings_read(STAGED_PATH, &ops, sim_trace_stream(), NULL, &settings) == 0 ? settings
                                                                                      : NULL;
}

/* regha-admin parses several times per second, so the results are kept. Marks do not affect them. */
struct settings *sim_config_parse(const char *text)
{
    static struct parsed {
        char *text;
        struct settings *settings;
        struct parsed *next;
    } * lists[SIM_MACHINE_COUNT];
    struct parsed **list = &lists[sim_current_machine()->index];
    const size_t length = (size_t)(strchrnul(text, '#') - text);

    if (length == 0)
        return NULL;
    for (const struct parsed *parsed = *list; parsed; parsed = parsed->next)
        if (strncmp(parsed->text, text, length) == 0 && parsed->text[length] == '\0')
            return parsed->settings;
    struct parsed *parsed = malloc(sizeof(*parsed));
    assert(parsed);
    *parsed = (struct parsed){strndup(text, length), read_settings(text), *list};
    *list = parsed;
    return parsed->settings;
}

void __wrap_settings_free(struct settings *settings)
{
    (void)settings;
}

int __wrap_admin_stage_parse(const struct admin_snapshot *snapshot, FILE *out,
                             struct settings **ret_settings, struct err *err)
{
    struct settings *settings =
        sim_config_parse(sim_config_get_text(snapshot, SIM_FILE_REGHA_CONF));

    (void)out;
    if (!settings)
        return err_set(err, EINVAL, "invalid configuration");
    *ret_settings = settings;
    return 0;
}

int __wrap_admin_stage_validate(const struct admin_snapshot *snapshot, FILE *out,
                                struct settings **ret_settings, struct err *err)
{
    return __wrap_admin_stage_parse(snapshot, out, ret_settings, err);
}

/* Marks. */

static unsigned last_mark;

unsigned sim_marks_count_left(void)
{
    return SIM_MARKS_MAX - 1 - last_mark;
}

unsigned sim_marks_next(void)
{
    assert(sim_marks_count_left() > 0);
    return ++last_mark;
}

char *sim_marks_append(const char *text, unsigned mark)
{
    char *result;
    const int length = asprintf(&result, "%s#%u\n", text, mark);

    assert(length > 0);
    return result;
}

void sim_marks_add(struct sim_marks *marks, unsigned mark)
{
    assert(mark < SIM_MARKS_MAX);
    marks->words[mark / 64] |= UINT64_C(1) << (mark % 64);
}

struct sim_marks sim_marks_in_text(const char *text)
{
    struct sim_marks marks = {{0}};

    while ((text = strchr(text, '#'))) {
        unsigned mark = 0;

        for (text++; *text >= '0' && *text <= '9'; text++)
            mark = 10 * mark + (unsigned)(*text - '0');
        if (mark > 0)
            sim_marks_add(&marks, mark);
    }
    return marks;
}

struct sim_marks sim_marks_in_files(const struct admin_snapshot *files)
{
    struct sim_marks marks = {{0}};

    for (enum sim_file file = 0; file < SIM_FILE_COUNT; file++)
        marks = sim_marks_union(marks, sim_marks_in_text(sim_config_get_text(files, file)));
    return marks;
}

struct sim_marks sim_marks_union(struct sim_marks a, struct sim_marks b)
{
    for (size_t i = 0; i < ARRAY_SIZE(a.words); i++)
        a.words[i] |= b.words[i];
    return a;
}

struct sim_marks sim_marks_intersection(struct sim_marks a, struct sim_marks b)
{
    for (size_t i = 0; i < ARRAY_SIZE(a.words); i++)
        a.words[i] &= b.words[i];
    return a;
}

struct sim_marks sim_marks_difference(struct sim_marks a, struct sim_marks b)
{
    for (size_t i = 0; i < ARRAY_SIZE(a.words); i++)
        a.words[i] &= ~b.words[i];
    return a;
}

unsigned sim_marks_last(struct sim_marks marks)
{
    for (unsigned i = ARRAY_SIZE(marks.words); i-- > 0;)
        if (marks.words[i] != 0)
            return 64 * i + 63 - (unsigned)__builtin_clzll(marks.words[i]);
    return 0;
}
