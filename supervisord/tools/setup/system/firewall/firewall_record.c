/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/system/firewall/firewall_record.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/os/file_save.h"
#include "base/strbuf.h"

#define REQUESTED    "requested"
#define RECORD_BYTES 65536
#define MARK_BYTES   2 /* Includes a space. */
#define MARK_OWN     '+'
#define MARK_EARLIER '~'
#define MARK_FOREIGN '='
#define MARK_WAITING '>'

struct record {
    int lock_fd; /* Setup and the periodic check can run at the same time. */
    const char *path;
    char text[RECORD_BYTES];
};

static const char *get_path(const struct setup_firewall *firewall)
{
    return strcmp(firewall->name, "ufw") == 0 ? SETUP_FIREWALL_RECORD_UFW
                                              : SETUP_FIREWALL_RECORD_FIREWALLD;
}

static bool has_record(const struct setup_firewall *firewall)
{
    return firewall->name && access(get_path(firewall), F_OK) == 0;
}

static void close_record(struct record *record)
{
    cleanup_close(&record->lock_fd);
}

static int open_record(struct record *record, const char *path, struct err *err)
{
    record->path = path;
    (void)file_make_parent_dirs(record->path);
    record->lock_fd = open(ADMIN_LOCAL_DIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (record->lock_fd < 0 || flock(record->lock_fd, LOCK_EX) < 0)
        return err_set_from_errno(err, "cannot lock " ADMIN_LOCAL_DIR);
    const int r = (int)file_read_start(record->path, record->text, sizeof(record->text));
    return r < 0 && r != -ENOENT
               ? err_set(err, -r, "cannot read %s: %s", record->path, strerror(-r))
               : 0;
}

static int save_record(const struct record *record, struct err *err)
{
    return file_save_text(record->path, record->text, 0600, FILE_REPLACE_FSYNC_FILE, err);
}

static char *find_line(struct record *record, const char *command)
{
    for (char *line = record->text, *end; (end = strchr(line, '\n')); line = end + 1)
        if ((size_t)(end - line) == MARK_BYTES + strlen(command) &&
            string_has_prefix(line + MARK_BYTES, command))
            return line;
    return NULL;
}

static int set_mark(struct record *record, const char *command, char mark, struct err *err)
{
    const size_t length = strlen(record->text);
    char *line = find_line(record, command);

    if (line)
        *line = mark;
    else if (strbuf_format_exact(record->text + length, RECORD_BYTES - length, "%c %s\n", mark,
                                 command) < 0)
        return err_set(err, EFBIG, "%s is too large", record->path);
    return 0;
}

/* Returns false unless `command` adds a rule for one source address. */
static bool parse_source(const char *command, struct address *ret_address)
{
    const char *rich_source = strstr(command, SETUP_FIREWALL_RICH_SOURCE);
    char host[ADDRESS_TEXT_BYTES];
    const int count = rich_source ? sscanf(rich_source, SETUP_FIREWALL_RICH_SOURCE "%45s", host)
                                  : sscanf(command, SETUP_FIREWALL_NODE_RULE " %45s", host);

    return count == 1 && address_parse(host, ret_address) == 0;
}

static bool is_own(struct record *record, const char *command)
{
    const char *line = find_line(record, command);

    return line && *line == MARK_OWN;
}

static bool may_add_unattended(struct record *record, const struct setup_firewall_rule *rule)
{
    struct address source;

    if (rule->is_copy)
        return false;
    if (parse_source(rule->command, &source))
        return true;
    return is_own(record, REQUESTED) && (!rule->is_for_anyone || is_own(record, rule->precedent));
}

/* Returns MARK_OWN if the rule is to be added now, and '\0' if its line stays as it is. */
static char choose_mark(struct record *record, const struct setup_firewall_rule *rule,
                        bool is_requested)
{
    const char *line = find_line(record, rule->command);
    const bool is_missing = !rule->is_present && !rule->is_withheld;

    if (is_requested && is_missing)
        return MARK_OWN;
    if (is_requested && rule->is_deferred)
        return MARK_WAITING;
    if (!line)
        return is_missing && may_add_unattended(record, rule) ? MARK_OWN : MARK_FOREIGN;
    /* A free port does not suffice, because a failed cutover starts the old registry again. */
    if (*line == MARK_WAITING && !rule->is_for_cutover)
        return rule->is_present || rule->is_restricted ? MARK_FOREIGN : MARK_OWN;
    return '\0';
}

static int add_rules(struct setup_firewall *firewall, bool is_requested, struct err *err)
{
    CLEANUP(close_record) struct record record = {.lock_fd = -1};
    int r = open_record(&record, get_path(firewall), err);

    if (r == 0 && is_requested)
        r = set_mark(&record, REQUESTED, MARK_OWN, err);
    if (r == 0 && is_requested)
        r = save_record(&record, err);
    for (size_t i = 0; r == 0 && i < firewall->rule_count; i++) {
        struct setup_firewall_rule *rule = &firewall->rules[i];
        const char mark = choose_mark(&record, rule, is_requested);

        if (mark == '\0')
            continue;
        if (mark == MARK_OWN)
            r = setup_firewall_add(firewall, rule, err);
        if (r == 0)
            r = set_mark(&record, rule->command, mark, err);
        if (r == 0)
            r = save_record(&record, err);
    }
    return r;
}

bool setup_firewall_record_is_followed(const struct setup_firewall *firewall)
{
    return has_record(firewall);
}

int setup_firewall_record_open(struct setup_firewall *firewall, struct err *err)
{
    return firewall->name ? add_rules(firewall, true, err) : 0;
}

int setup_firewall_record_follow(struct setup_firewall *firewall, struct err *err)
{
    return setup_firewall_record_is_followed(firewall) ? add_rules(firewall, false, err) : 0;
}

static bool is_for_former_node(const char *command, const struct settings *settings)
{
    struct address source;

    if (!parse_source(command, &source))
        return false;
    for (size_t i = 0; i < settings->node_count; i++)
        if (address_is_same(&settings->nodes[i].address, &source))
            return false;
    return true;
}

int setup_firewall_record_prune(const struct setup_firewall *firewall,
                                const struct settings *settings, struct err *err)
{
    CLEANUP(close_record) struct record record = {.lock_fd = -1};
    int r = has_record(firewall) ? open_record(&record, get_path(firewall), err) : 0;

    for (char *line = record.text, *end; r == 0 && (end = strchr(line, '\n'));) {
        *end = '\0';
        if (end - line <= MARK_BYTES || !is_for_former_node(line + MARK_BYTES, settings)) {
            *end = '\n';
            line = end + 1;
            continue;
        }
        if (*line == MARK_OWN || *line == MARK_EARLIER)
            r = setup_firewall_delete(line + MARK_BYTES, err);
        memmove(line, end + 1, strlen(end + 1) + 1);
        if (r == 0)
            r = save_record(&record, err);
    }
    return r;
}

static const char *const paths[] = {SETUP_FIREWALL_RECORD_UFW, SETUP_FIREWALL_RECORD_FIREWALLD};

/* Returns the command of the next rule that regha has added, or NULL. */
static const char *take_own_rule(char **rest)
{
    for (const char *line; (line = strsep(rest, "\n"));)
        if (line[0] == MARK_OWN && line[1] == ' ' && strcmp(line + MARK_BYTES, REQUESTED) != 0)
            return line + MARK_BYTES;
    return NULL;
}

void setup_firewall_record_inspect(const struct settings *settings, const struct requirements *list,
                                   enum setup_firewall_scope scope,
                                   struct setup_firewall *ret_firewall)
{
    char text[RECORD_BYTES], own_rules[RECORD_BYTES];
    struct strbuf buf = strbuf_from_buffer(own_rules, sizeof(own_rules));

    for (size_t i = 0; i < ARRAY_SIZE(paths); i++) {
        char *rest = file_read_start(paths[i], text, sizeof(text)) > 0 ? text : NULL;

        for (const char *command; (command = take_own_rule(&rest));)
            strbuf_format(&buf, "%s\n", command);
    }
    setup_firewall_inspect(settings, list, scope, own_rules, ret_firewall);
}

void setup_firewall_record_print_removal(FILE *out)
{
    const char *heading = "  delete the firewall rules that setup has added with these commands:\n";
    char text[RECORD_BYTES];

    for (size_t i = 0; i < ARRAY_SIZE(paths); i++) {
        char *rest = file_read_start(paths[i], text, sizeof(text)) > 0 ? text : NULL;

        for (const char *command; (command = take_own_rule(&rest)); heading = "")
            fprintf(out, "%s    %s\n", heading, command);
    }
}

static void remove_rules(const char *path)
{
    CLEANUP(close_record) struct record record = {.lock_fd = -1};
    struct record kept = {.path = path};
    char *rest = record.text;
    struct err err;

    if (open_record(&record, path, &err) < 0) {
        fprintf(stderr, "Warning: the firewall keeps all rules: %s\n", err.text);
        return;
    }
    for (const char *command; (command = take_own_rule(&rest));) {
        if (setup_firewall_delete(command, &err) == 0)
            continue;
        fprintf(stderr, "Warning: cannot undo `%s`, so repeat the reset later: %s\n", command,
                err.text);
        (void)set_mark(&kept, command, MARK_OWN, &err); /* It has fitted before. */
    }
    if (kept.text[0] == '\0')
        unlink(path);
    else if (save_record(&kept, &err) < 0)
        fprintf(stderr, "Warning: %s\n", err.text);
}

bool setup_firewall_record_exists(void)
{
    return access(SETUP_FIREWALL_RECORD_UFW, F_OK) == 0 ||
           access(SETUP_FIREWALL_RECORD_FIREWALLD, F_OK) == 0;
}

void setup_firewall_record_remove(void)
{
    for (size_t i = 0; i < ARRAY_SIZE(paths); i++)
        if (access(paths[i], F_OK) == 0)
            remove_rules(paths[i]);
}

int setup_firewall_record_check(const struct setup_firewall *firewall, struct err *err)
{
    for (size_t i = 0; i < firewall->rule_count; i++) {
        const struct setup_firewall_rule *rule = &firewall->rules[i];

        if (!rule->is_present && !rule->is_partly_open && !rule->is_deferred &&
            has_record(firewall))
            return err_set(err, ENOENT, "the firewall lacks a rule: %s", rule->command);
    }
    return 0;
}
