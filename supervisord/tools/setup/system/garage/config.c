/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/system/garage/config.h"

#include <errno.h>
#include <limits.h>
#include <string.h>

#include "base/macro.h"
#include "base/text/ascii.h"
#include "supervisord/settings/managed_store.h"
#include "supervisord/settings/syntax/toml_edit.h"

/* Garage holds two to four blocks in memory for each download. */
#define BLOCK_SIZE "\"1MiB\""

enum rule { REQUIRED, DEFAULT };

/* After an error, further edits do nothing. */
struct editor {
    struct strbuf *text;
    struct err *err;
    int result;
};

const char *setup_garage_config_validate_path(const char *path)
{
    if (path[0] != '/' || path[1] == '\0' || strstr(path, "/.") || strstr(path, "//"))
        return "must be an absolute path below /, without hidden or empty parts";
    for (const char *c = path; *c != '\0'; c++)
        if (!ascii_is_alnum_or(*c, "/._+-"))
            return "may contain only letters, digits and the characters / . _ + -";
    return NULL;
}

void setup_garage_config_format_rpc_address(const char *host, struct strbuf *text)
{
    strbuf_format(text, strchr(host, ':') ? "[%s]:%d" : "%s:%d", host, MANAGED_STORE_RPC_PORT);
}

__attribute__((format(printf, 4, 5))) static void set(struct editor *editor, enum rule rule,
                                                      const char *key, const char *format, ...)
{
    char buffer[PATH_MAX];
    struct strbuf value = strbuf_from_buffer(buffer, sizeof(buffer));
    va_list arguments;

    if (editor->result < 0 || (rule == DEFAULT && toml_edit_has(editor->text, key, NULL)))
        return;
    va_start(arguments, format);
    strbuf_vformat(&value, format, arguments);
    va_end(arguments);
    editor->result = toml_edit_set(editor->text, key, buffer, editor->err);
}

/* Garage refuses to start with both a secret and its file. */
static int check_no_secret_files(const struct strbuf *text, struct err *err)
{
    static const char *const keys[] = {"rpc_secret_file", "admin.admin_token_file"};

    for (size_t i = 0; i < ARRAY_SIZE(keys); i++) {
        if (!toml_edit_has(text, keys[i], NULL))
            continue;
        strbuf_format_message(err->text, sizeof(err->text), "has %s, but regha sets that secret",
                              keys[i]);
        return -EINVAL;
    }
    return 0;
}

/* regha needs the port on loopback, and an operator may also want it for Garage's metrics. */
static bool has_admin_port_on_all_addresses(const struct strbuf *text)
{
    static const char *const hosts[] = {"0.0.0.0", "[::]"};
    char value[32];

    for (size_t i = 0; i < ARRAY_SIZE(hosts); i++) {
        strbuf_format_message(value, sizeof(value), "\"%s:%d\"", hosts[i],
                              MANAGED_STORE_ADMIN_PORT);
        if (toml_edit_has(text, "admin.api_bind_addr", value))
            return true;
    }
    return false;
}

int setup_garage_config_update(const struct setup_garage_config *config, struct strbuf *text,
                               struct err *err)
{
    const char *any = strchr(config->host, ':') ? "[::]" : "0.0.0.0";
    const bool is_new = text->length == 0;
    struct editor editor = {text, err, check_no_secret_files(text, err)};
    char address_buffer[128];
    struct strbuf address = strbuf_from_buffer(address_buffer, sizeof(address_buffer));

    setup_garage_config_format_rpc_address(config->host, &address);
    if (is_new)
        strbuf_add(text, SETUP_GARAGE_MARKER);
    set(&editor, REQUIRED, "metadata_dir", "\"%s/meta\"", config->directory);
    /* After a change of either, Garage would no longer find its data. */
    set(&editor, DEFAULT, "data_dir", "\"%s/data\"", config->directory);
    set(&editor, DEFAULT, "db_engine", "\"lmdb\"");
    set(&editor, REQUIRED, "data_fsync", "true");
    set(&editor, REQUIRED, "metadata_fsync", "true");
    set(&editor, DEFAULT, "metadata_auto_snapshot_interval", "\"6h\"");
    /* A change restarts the server, and a script may repeat setup on all nodes at once. */
    if (is_new) {
        set(&editor, DEFAULT, "block_size", BLOCK_SIZE);
        set(&editor, DEFAULT, "rpc_timeout_msec", "%d", MANAGED_STORE_RPC_TIMEOUT_MS);
    }
    set(&editor, REQUIRED, "replication_factor", "%d", MANAGED_STORE_COPIES);
    set(&editor, REQUIRED, "consistency_mode", "\"consistent\"");
    set(&editor, REQUIRED, "rpc_bind_addr", "\"%s:%d\"", any, MANAGED_STORE_RPC_PORT);
    set(&editor, REQUIRED, "rpc_public_addr", "\"%s\"", address.data);
    set(&editor, REQUIRED, "rpc_secret", "\"%s\"", config->rpc_secret);
    set(&editor, REQUIRED, "s3_api.s3_region", "\"" SETUP_GARAGE_REGION "\"");
    set(&editor, REQUIRED, "s3_api.api_bind_addr", "\"%s:%d\"", any, MANAGED_STORE_S3_PORT);
    if (is_new) /* It changes ETags. Only a Garage with regha's patches reads it. */
        set(&editor, DEFAULT, "s3_api.copy_parts_without_reading", "true");
    set(&editor, has_admin_port_on_all_addresses(text) ? DEFAULT : REQUIRED, "admin.api_bind_addr",
        "\"127.0.0.1:%d\"", MANAGED_STORE_ADMIN_PORT);
    set(&editor, REQUIRED, "admin.admin_token", "\"%s\"", config->admin_token);
    return editor.result;
}

static bool has_line(const char *text, const char *line, size_t length)
{
    for (; *text != '\0'; text += strcspn(text, "\n"), text += *text == '\n')
        if (strcspn(text, "\r\n") == length && memcmp(text, line, length) == 0)
            return true;
    return false;
}

bool setup_garage_config_has_lines(const char *text, const char *wanted)
{
    text += string_bom_bytes(text);
    for (; *wanted != '\0'; wanted += strcspn(wanted, "\n"), wanted += *wanted == '\n')
        if (*wanted != '\n' && !has_line(text, wanted, strcspn(wanted, "\n")))
            return false;
    return true;
}
