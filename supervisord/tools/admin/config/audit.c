/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/config/audit.h"

#include <fcntl.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <sodium.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/log.h"
#include "base/macro.h"
#include "base/os/process.h"
#include "base/strbuf.h"
#include "supervisord/distribution/text_splice.h"

#define TRAIL_BYTES 16384 /* Room for about 80 records. */

/* The login UID survives su and sudo, but a service or a container has none. */
static const char *find_user(uid_t login_uid)
{
    const char *name = getenv("SUDO_USER");
    const struct passwd *user = getpwuid(login_uid);

    if (name && name[0] != '\0' && strcmp(name, "root") != 0)
        return name;
    return user ? user->pw_name : "root";
}

static void format_record(const struct admin_call *call, const char *node, const char *paths,
                          char record[PROCESS_AUDIT_RECORD_BYTES])
{
    char text[32], user[64], command[256], files[400];
    const uid_t login_uid = file_read_start("/proc/self/loginuid", text, sizeof(text)) > 0
                                ? (uid_t)strtoul(text, NULL, 10)
                                : (uid_t)-1;
    const time_t now = time(NULL);

    strftime(text, sizeof(text), "%FT%TZ", gmtime(&now));
    strbuf_format_message(
        record, PROCESS_AUDIT_RECORD_BYTES,
        "user=\"%s\" origin=\"%s\" command=\"%s\" files=\"%s\" login_uid=%d time=%s change=%08x",
        log_quote(find_user(login_uid), user, sizeof(user)), node,
        log_quote(call->command, command, sizeof(command)), log_quote(paths, files, sizeof(files)),
        (int)login_uid, text, randombytes_random());
}

int admin_audit_add(const struct admin_audit_change *change, struct admin_snapshot *files,
                    struct arena *arena, struct err *err)
{
    const struct admin_snapshot *base = change->base;
    char paths[400], record[PROCESS_AUDIT_RECORD_BYTES], trail[TRAIL_BYTES];
    struct strbuf list = strbuf_from_buffer(paths, sizeof(paths));
    const char *kept = admin_audit_get(base);

    if (change->call->command[0] == '\0')
        return 0;
    ADMIN_SNAPSHOT_FOR_EACH (file, files)
        if (file->path[0] == '/' && !admin_snapshot_has_file(base, file))
            strbuf_add_item(&list, " ", "%s", file->path);
    ADMIN_SNAPSHOT_FOR_EACH (file, base)
        if (file->path[0] == '/' && !admin_snapshot_find(files, file->path))
            strbuf_add_item(&list, " ", "%s", file->path);
    format_record(change->call, change->node, paths, record);
    while (strlen(kept) + strlen(record) + sizeof("\n") > sizeof(trail))
        kept += text_splice_next_line(kept, 0);
    strbuf_format_message(trail, sizeof(trail), "%s%s\n", kept, record);
    change->call->is_audited = true;
    const struct admin_file entry = {
        .path = ADMIN_SNAPSHOT_AUDIT_ENTRY, .data = trail, .length = strlen(trail)};
    return admin_snapshot_put(files, arena, &entry, err);
}

const char *admin_audit_get(const struct admin_snapshot *files)
{
    const struct admin_file *entry = admin_snapshot_find(files, ADMIN_SNAPSHOT_AUDIT_ENTRY);

    return entry ? entry->data : "";
}

const char *admin_audit_get_last(const struct admin_snapshot *files)
{
    const char *record = admin_audit_get(files);

    while (record[text_splice_next_line(record, 0)] != '\0')
        record += text_splice_next_line(record, 0);
    return record;
}

static size_t measure_quoted_value(const char *value)
{
    size_t length = 0;

    while (value[length] != '\0' && value[length] != '"')
        length += value[length] == '\\' && value[length + 1] != '\0' ? 2 : 1;
    return length;
}

const char *admin_audit_copy_field(const char *record, const char *name, char *value, size_t size)
{
    for (const char *equals; (equals = strchr(record, '='));) {
        const bool is_quoted = equals[1] == '"';
        const char *start = equals + 1 + is_quoted;
        const size_t length = is_quoted ? measure_quoted_value(start) : strcspn(start, " \n");

        if (string_has_prefix(record, name) && record + strlen(name) == equals) {
            strbuf_format_message(value, size, "%.*s", (int)length, start);
            return value;
        }
        record = start + length + strspn(start + length, "\" ");
    }
    return NULL;
}

/* The command's stderr is the operator's terminal, so it is the last resort. */
static void log_record(const char record[PROCESS_AUDIT_RECORD_BYTES])
{
    CLEANUP(cleanup_close)
    const int fd =
        log_use_journal() ? -1 : open(PROCESS_AUDIT_FIFO, O_WRONLY | O_NONBLOCK | O_CLOEXEC);

    if (fd < 0 || write(fd, record, PROCESS_AUDIT_RECORD_BYTES) < 0)
        log_info(PROCESS_AUDIT_MESSAGE, "%s", record);
}

void admin_audit_log_new(const char *known, const char *records)
{
    for (const char *end; (end = strchr(records, '\n')); records = end + 1) {
        char record[PROCESS_AUDIT_RECORD_BYTES] = "";

        memcpy(record, records, MIN((size_t)(end - records), sizeof(record) - 1));
        if (!strstr(known, record))
            log_record(record);
    }
}

void admin_audit_log_local(const struct admin_call *call, const char *node)
{
    char record[PROCESS_AUDIT_RECORD_BYTES] = "";

    format_record(call, node, "", record);
    log_record(record);
}
