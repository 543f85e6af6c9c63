/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/admin/check/intent.h"

#include <fnmatch.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/strbuf.h"
#include "supervisord/tools/admin/revisions/flatten.h"
#include "supervisord/tools/admin/revisions/rule.h"
#include "supervisord/world/redact.h"

#define BLANKS          " \t\r\n"
#define DIRECTIVE_BYTES 4096

static bool is_secret(const struct admin_values_difference *difference)
{
    const char *name = strrchr(difference->key, '.');
    const char *value = difference->to ? difference->to : difference->from;
    CLEANUP(cleanup_free_string) char *redacted = redact_copy(value);

    /* This only names a key of the storage's key server. */
    if (fnmatch("config.yml*.storage.s3.keyid", difference->key, 0) == 0)
        return false;
    return admin_rule_find(difference->key) == ADMIN_RULE_SECRET || !redacted ||
           strcmp(redacted, value) != 0 || (name && redact_is_secret_name(name, strlen(name)));
}

bool admin_check_intent_must_keep(const struct admin_check_intent_side *before,
                                  const struct admin_check_intent_side *after)
{
    struct arena *arena = arena_new();
    struct admin_values from = {.length = 0}, to = {.length = 0};
    struct err ignored_err;
    bool must_keep = !arena ||
                     admin_flatten_files_with_secrets(before->files, before->settings, arena, &from,
                                                      &ignored_err) < 0 ||
                     admin_flatten_files_with_secrets(after->files, after->settings, arena, &to,
                                                      &ignored_err) < 0;

    ADMIN_VALUES_FOR_EACH_DIFFERENCE (difference, from, to)
        must_keep |= is_secret(&difference) || admin_rule_affects_access(difference.key);
    arena_free(arena);
    return must_keep;
}

/* A final '*' stands for any remainder. Whatever this list lacks may select clients or requests. */
static bool is_neutral(const char *directive)
{
    static const char *const patterns[] = {"",
                                           "access_log *",
                                           "add_header *",
                                           "charset *",
                                           "chunked_transfer_encoding *",
                                           "client_body_*",
                                           "client_max_body_size 0",
                                           "error_log *",
                                           "expires *",
                                           "gzip*",
                                           "keepalive_*",
                                           "location /v2/",
                                           "log_not_found *",
                                           "proxy_buffer*",
                                           "proxy_hide_header *",
                                           "proxy_http_version *",
                                           "proxy_ignore_*",
                                           "proxy_pass https://$regha_upstream",
                                           "proxy_pass_header *",
                                           "proxy_read_timeout *",
                                           "proxy_redirect *",
                                           "proxy_request_buffering *",
                                           "proxy_send_timeout *",
                                           "proxy_set_header *",
                                           "send_timeout *",
                                           "server_tokens *"};

    if (strcasestr(directive, "authorization") || strcasestr(directive, "access-control"))
        return false;
    for (size_t i = 0; i < ARRAY_SIZE(patterns); i++)
        if (fnmatch(patterns[i], directive, 0) == 0)
            return true;
    return false;
}

/* As in nginx, only the first character of a word begins a quotation. */
static size_t measure_word(const char *word)
{
    const char quote[] = {word[0], '\0'};
    const bool is_quoted = word[0] == '"' || word[0] == '\'';
    size_t length = is_quoted;

    while (!strchr(is_quoted ? quote : BLANKS ";{", word[length]))
        length += word[length] == '\\' && word[length + 1] != '\0' ? 2 : 1;
    return length + (is_quoted && word[length] != '\0');
}

bool admin_check_intent_may_control_access(const char *rules)
{
    char buffer[DIRECTIVE_BYTES];
    struct strbuf directive = strbuf_from_buffer(buffer, sizeof(buffer));

    for (size_t length; *rules != '\0'; rules += length) {
        length = 1;
        if (*rules == '#') {
            length = strcspn(rules, "\n");
        } else if (strchr(";{}", *rules)) {
            if (directive.is_truncated || !is_neutral(buffer))
                return true;
            directive = strbuf_from_buffer(buffer, sizeof(buffer));
        } else if (!strchr(BLANKS, *rules)) {
            length = measure_word(rules);
            strbuf_add_item(&directive, " ", "%.*s", (int)length, rules);
        }
    }
    return buffer[0] != '\0';
}
