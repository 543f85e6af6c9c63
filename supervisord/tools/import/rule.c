/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/import/rule.h"

#include <stdio.h>
#include <string.h>

#include "supervisord/keepalived/token.h"

#define QUOTED_TEXT_BYTES 128

void import_rule_add_diag(struct import_source_file *source, enum keepalived_diag_kind kind,
                          const struct keepalived_statement *statement, const char *reason)
{
    char tokens[QUOTED_TEXT_BYTES], subject[QUOTED_TEXT_BYTES + 32];

    keepalived_tree_join_tokens(statement, 0, tokens, sizeof(tokens));
    if (statement->is_block && statement->last_line > statement->loc.line)
        snprintf(subject, sizeof(subject), "%.40s (to line %u)", tokens, statement->last_line);
    else
        snprintf(subject, sizeof(subject), "%s", tokens);
    keepalived_diag_add(source->diags, kind, statement->loc, subject, reason);
}

void import_rule_add_redacted_diag(struct import_source_file *source,
                                   enum keepalived_diag_kind kind,
                                   const struct keepalived_statement *statement, const char *reason)
{
    keepalived_diag_add(source->diags, kind, statement->loc,
                        keepalived_tree_get_token(statement, 0), reason);
}

static bool rule_matches(const struct import_keyword_rule *rule, const char *keyword)
{
    const char *pattern = rule->keyword;

    while (*pattern != '\0') {
        const size_t length_bytes = strcspn(pattern, " ");
        const bool is_prefix_pattern = pattern[length_bytes - 1] == '*';
        if (strncmp(pattern, keyword, length_bytes - is_prefix_pattern) == 0 &&
            (is_prefix_pattern || keyword[length_bytes] == '\0'))
            return true;
        pattern += length_bytes + (pattern[length_bytes] == ' ');
    }
    return false;
}

static bool is_printable_ascii(const char *token)
{
    while (*token > ' ' && *token < 0x7f)
        token++;
    return *token == '\0';
}

/*
 * Returns true if the statement may contain a password. In a misspelled line, even the first token
 * can be the password.
 */
static bool may_contain_password(const struct keepalived_statement *statement)
{
    return strncmp(statement->tokens[0], "auth", 4) == 0 ||
           (statement->parent->token_count > 0 &&
            strcmp(statement->parent->tokens[0], "authentication") == 0);
}

static bool is_nested_block(const struct keepalived_statement *statement)
{
    return statement->is_block && statement->parent->parent != NULL;
}

static void report_unknown_keyword(struct import_source_file *source,
                                   const struct keepalived_statement *statement)
{
    const bool is_ascii = is_printable_ascii(statement->tokens[0]);
    const enum keepalived_diag_kind kind = is_ascii && !is_nested_block(statement)
                                               ? KEEPALIVED_DIAG_SETTING_DROPPED
                                               : KEEPALIVED_DIAG_INVALID_INPUT;
    const char *reason = "regha has no equivalent setting";

    if (!is_ascii)
        reason = "ignored, as in keepalived, because the keyword contains a non-ASCII or "
                 "control character such as a no-break space; retype the line";
    else if (is_nested_block(statement))
        reason = "unknown block, not imported; in keepalived its \"}\" closes the enclosing "
                 "block, so keepalived may have ignored later lines that were imported: "
                 "correct the file";
    if (may_contain_password(statement))
        keepalived_diag_add(source->diags, kind, statement->loc, "authentication", reason);
    else
        import_rule_add_diag(source, kind, statement, reason);
}

static void apply_rule(const struct import_keyword_rule *rules, struct import_source_file *source,
                       const struct keepalived_statement *statement)
{
    const struct import_keyword_rule *rule = rules;

    while (rule->keyword != NULL && !rule_matches(rule, statement->tokens[0]))
        rule++;
    if (rule->keyword == NULL) {
        report_unknown_keyword(source, statement);
        return;
    }
    const bool has_unexpected_block =
        is_nested_block(statement) && !rule->requires_block && !rule->may_have_block;
    if (has_unexpected_block)
        report_unknown_keyword(source, statement);
    if (rule->requires_block && !statement->is_block)
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_INVALID_INPUT, statement,
            "the \"{ ... }\" block is missing; keepalived reads the following lines as "
            "the block, and may not start");
    if (rule->handler != NULL)
        rule->handler(source, statement);
    for (const struct keepalived_statement *line = statement->first_child;
         line && rule->line_handler; line = line->next)
        rule->line_handler(source, line);
    if (rule->parse_value != NULL)
        rule->parse_value(source, statement, &source->router->values[rule->setting]);
    if (rule->reason != NULL && !has_unexpected_block)
        import_rule_add_diag(source, rule->diag_kind, statement, rule->reason);
}

void import_rule_apply_to_block(const struct import_keyword_rule *rules,
                                struct import_source_file *source,
                                const struct keepalived_statement *block)
{
    for (const struct keepalived_statement *statement = block->first_child; statement != NULL;
         statement = statement->next)
        apply_rule(rules, source, statement);
}

bool import_rule_parse_number(struct import_source_file *source,
                              const struct keepalived_statement *statement, int64_t *ret_number)
{
    const char *const token = keepalived_tree_get_token(statement, 1);

    if (token != NULL && keepalived_token_parse_number(token, ret_number))
        return true;
    import_rule_add_diag(source, KEEPALIVED_DIAG_INVALID_INPUT, statement,
                         "not imported: the value must be an integer");
    return false;
}

bool import_rule_parse_seconds(struct import_source_file *source,
                               const struct keepalived_statement *statement, int64_t *ret_us)
{
    const char *const token = keepalived_tree_get_token(statement, 1);

    if (token != NULL && keepalived_token_parse_seconds(token, ret_us))
        return true;
    import_rule_add_diag(source, KEEPALIVED_DIAG_INVALID_INPUT, statement,
                         "not imported: the value must be a time in seconds");
    return false;
}

void import_rule_read_vrrp_version(struct import_source_file *source,
                                   const struct keepalived_statement *statement,
                                   struct import_value *value)
{
    int64_t number;

    if (!import_rule_parse_number(source, statement, &number))
        return;
    if (number == 2 || number == 3)
        import_model_set_value(value, import_model_format_number(source->arena, number),
                               statement->loc);
    else
        import_rule_add_diag(source, KEEPALIVED_DIAG_SETTING_DROPPED, statement,
                             "ignored, as in keepalived, because the version must be 2 or 3");
}

void import_rule_read_duration(struct import_source_file *source,
                               const struct keepalived_statement *statement,
                               struct import_value *value)
{
    int64_t duration_us;

    if (import_rule_parse_seconds(source, statement, &duration_us))
        import_model_set_value(value, import_model_format_duration(source->arena, duration_us),
                               statement->loc);
}

void import_rule_read_nonzero_duration(struct import_source_file *source,
                                       const struct keepalived_statement *statement,
                                       struct import_value *value)
{
    int64_t delay_us;

    if (import_rule_parse_seconds(source, statement, &delay_us) && delay_us > 0)
        import_model_set_value(value, import_model_format_duration(source->arena, delay_us),
                               statement->loc);
}

void import_rule_read_text(struct import_source_file *source,
                           const struct keepalived_statement *statement, struct import_value *value)
{
    const char *const token = keepalived_tree_get_token(statement, 1);

    if (token != NULL)
        import_model_set_value(value, import_model_quote_string(source->arena, token),
                               statement->loc);
}

void import_rule_handle_multicast_group(struct import_source_file *source,
                                        const struct keepalived_statement *statement)
{
    const char *const token = keepalived_tree_get_token(statement, 1);

    if (token != NULL && strcmp(token, "224.0.0.18") != 0 && strcmp(token, "ff02::12") != 0)
        import_rule_add_diag(
            source, KEEPALIVED_DIAG_NEEDS_REVIEW, statement,
            "regha always uses the multicast group 224.0.0.18 or ff02::12: set that group in "
            "every keepalived.conf before you migrate");
}

void import_rule_handle_auth_hmac(struct import_source_file *source,
                                  const struct keepalived_statement *statement)
{
    import_rule_add_redacted_diag(
        source, KEEPALIVED_DIAG_NEEDS_REVIEW, statement,
        "HMAC authentication is not supported: remove it from every keepalived.conf "
        "before you migrate, to avoid a split brain");
}
