/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/import/import_rule.h"

#include <stdio.h>
#include <string.h>

#include "supervisord/import/import_word.h"

#define SHOWN_BYTES 128

void import_rule_note(struct import_source *source, enum import_note_kind kind,
                      const struct import_node *node, const char *why)
{
    char words[SHOWN_BYTES], what[SHOWN_BYTES + 32];

    import_tree_words(node, 0, words, sizeof(words));
    if (node->is_block && node->last_line > node->place.line)
        snprintf(what, sizeof(what), "%.40s (to line %u)", words, node->last_line);
    else
        snprintf(what, sizeof(what), "%s", words);
    import_note_add(source->notes, kind, node->place, what, why);
}

void import_rule_note_secret(struct import_source *source, enum import_note_kind kind,
                             const struct import_node *node, const char *why)
{
    import_note_add(source->notes, kind, node->place, import_tree_word(node, 0), why);
}

static bool is_for(const struct import_rule *rule, const char *keyword)
{
    const char *at = rule->keyword;

    while (*at != '\0') {
        const size_t length_bytes = strcspn(at, " ");
        const bool is_open = at[length_bytes - 1] == '*';
        if (strncmp(at, keyword, length_bytes - is_open) == 0 &&
            (is_open || keyword[length_bytes] == '\0'))
            return true;
        at += length_bytes + (at[length_bytes] == ' ');
    }
    return false;
}

static bool is_plain(const char *word)
{
    while (*word > ' ' && *word < 0x7f)
        word++;
    return *word == '\0';
}

/* A misspelt line may have the password in it, even in its first word. */
static bool may_be_secret(const struct import_node *node)
{
    return strncmp(node->words[0], "auth", 4) == 0 ||
           (node->parent->word_count > 0 && strcmp(node->parent->words[0], "authentication") == 0);
}

static bool is_inner_block(const struct import_node *node)
{
    return node->is_block && node->parent->parent != NULL;
}

static void note_unknown(struct import_source *source, const struct import_node *node)
{
    const bool is_word = is_plain(node->words[0]);
    const enum import_note_kind kind =
        is_word && !is_inner_block(node) ? IMPORT_NOTE_LEFT_OUT : IMPORT_NOTE_BROKEN;
    const char *why = "has no counterpart";

    if (!is_word)
        why = "left out, as by keepalived: its first word has a character that is no plain "
              "letter, as a no-break space copied from a page: write the line anew";
    else if (is_inner_block(node))
        why =
            "left out: there is no such block here, and for keepalived its lines count for the block around it and its \"}\" ends the block "
            "around it, so it may have ignored lines that are carried: mend the file";
    if (may_be_secret(node))
        import_note_add(source->notes, kind, node->place, "authentication", why);
    else
        import_rule_note(source, kind, node, why);
}

void import_rule_apply(const struct import_rule *rules, struct import_source *source,
                       const struct import_node *node, void *target)
{
    const struct import_rule *rule = rules;

    while (rule->keyword != NULL && !is_for(rule, node->words[0]))
        rule++;
    if (rule->keyword == NULL) {
        note_unknown(source, node);
        return;
    }
    const bool is_stray = is_inner_block(node) && !rule->has_block && !rule->may_have_block;
    if (is_stray)
        note_unknown(source, node);
    if (rule->has_block && !node->is_block)
        import_rule_note(
            source, IMPORT_NOTE_BROKEN, node,
            "has no \"{ ... }\": keepalived takes what follows for it, and may not start");
    if (rule->take != NULL)
        rule->take(source, node, target);
    if (rule->read != NULL)
        rule->read(source, node, &((struct import_router *)target)->values[rule->key]);
    if (rule->why != NULL && !is_stray)
        import_rule_note(source, rule->kind, node, rule->why);
}

void import_rule_apply_all(const struct import_rule *rules, struct import_source *source,
                           const struct import_node *block, void *target)
{
    for (const struct import_node *node = block->first; node != NULL; node = node->next)
        import_rule_apply(rules, source, node, target);
}

bool import_rule_number(struct import_source *source, const struct import_node *node,
                        int64_t *ret_number)
{
    const char *const word = import_tree_word(node, 1);

    if (word != NULL && import_word_number(word, ret_number))
        return true;
    import_rule_note(source, IMPORT_NOTE_BROKEN, node, "must have a whole number, and is left out");
    return false;
}

bool import_rule_seconds(struct import_source *source, const struct import_node *node,
                         int64_t *ret_us)
{
    const char *const word = import_tree_word(node, 1);

    if (word != NULL && import_word_seconds(word, ret_us))
        return true;
    import_rule_note(source, IMPORT_NOTE_BROKEN, node,
                     "must have a time in seconds, and is left out");
    return false;
}

void import_rule_read_version(struct import_source *source, const struct import_node *node,
                              struct import_value *value)
{
    int64_t number;

    if (!import_rule_number(source, node, &number))
        return;
    if (number == 2 || number == 3)
        import_model_set(value, import_model_number(source->arena, number), node->place);
    else
        import_rule_note(source, IMPORT_NOTE_LEFT_OUT, node,
                         "neither 2 nor 3, and keepalived ignores it");
}

void import_rule_read_span(struct import_source *source, const struct import_node *node,
                           struct import_value *value)
{
    int64_t span_us;

    if (import_rule_seconds(source, node, &span_us))
        import_model_set(value, import_model_duration(source->arena, span_us), node->place);
}

void import_rule_read_delay(struct import_source *source, const struct import_node *node,
                            struct import_value *value)
{
    int64_t delay_us;

    if (import_rule_seconds(source, node, &delay_us) && delay_us > 0)
        import_model_set(value, import_model_duration(source->arena, delay_us), node->place);
}

void import_rule_read_text(struct import_source *source, const struct import_node *node,
                           struct import_value *value)
{
    const char *const word = import_tree_word(node, 1);

    if (word != NULL)
        import_model_set(value, import_model_quote(source->arena, word), node->place);
}

void import_rule_group_address(struct import_source *source, const struct import_node *node,
                               void *target)
{
    const char *const word = import_tree_word(node, 1);

    (void)target;
    if (word != NULL && strcmp(word, "224.0.0.18") != 0 && strcmp(word, "ff02::12") != 0)
        import_rule_note(source, IMPORT_NOTE_BY_HAND, node,
                         "the group is always 224.0.0.18 or ff02::12: change it in every "
                         "keepalived.conf before you migrate");
}

void import_rule_hmac(struct import_source *source, const struct import_node *node, void *target)
{
    (void)target;
    import_rule_note_secret(source, IMPORT_NOTE_BY_HAND, node,
                            "adverts with such a trailer are refused, and none is sent: leave it "
                            "out in every keepalived.conf before you migrate, else two nodes are "
                            "Active");
}
