/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/settings_judge.h"

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/edit.h"
#include "supervisord/settings/settings_check.h"
#include "supervisord/settings/settings_check_probe.h"
#include "supervisord/settings/settings_keys.h"

static const struct {
    const char *text;
    bool warns;
} sentences[SETTINGS_FAULTS] = {
#define REFUSED(name, sentence) [SETTINGS_FAULT_##name] = {sentence, false},
#define WARNED(name, sentence)  [SETTINGS_FAULT_##name] = {sentence, true},
#include "supervisord/settings/settings_faults.h"
};

/* An element of a list may lie where the list lies; the finding is about the element. */
static const struct origin *origin_of(const struct settings_judge *judge, const void *field)
{
    const struct origin *origin = origin_find(judge->settings->origins, field, ORIGIN_ELEMENT);

    if (!origin)
        origin = origin_find(judge->settings->origins, field, ORIGIN_VALUE);
    return origin ? origin : origin_find(judge->settings->origins, field, ORIGIN_GROUP);
}

static FILE *begin(const struct settings_judge *judge, struct mistakes *list, const void *field)
{
    const struct origin *origin = field ? origin_of(judge, field) : NULL;
    struct mistake_place place = {judge->main_path, 0};

    if (origin)
        place = (struct mistake_place){origin->file, origin->line};
    return mistake_begin(list, place, origin ? origin->path : "");
}

void settings_judge_say(const struct settings_judge *judge, struct mistakes *list,
                        const void *field, const char *format, ...)
{
    FILE *out = begin(judge, list, field);
    va_list args;

    va_start(args, format);
    vfprintf(out, format, args);
    va_end(args);
    mistake_end(list);
}

static void write_value(const struct origin *origin, const void *field, FILE *out)
{
    const bool is_list = origin->kind == ORIGIN_VALUE && origin->key->many != KEY_MANY_ONE;

    if (!is_list && origin->kind != ORIGIN_GROUP)
        key_write_value(origin->key, field, out);
    if (origin->how == ORIGIN_DEFAULT)
        fputs(" by default", out);
}

static void write_other(const struct settings_judge *judge, const struct settings_finding *finding,
                        bool with_value, FILE *out)
{
    const struct origin *other = origin_of(judge, finding->other);

    if (!other)
        return;
    fputs(other->path, out);
    if (with_value) {
        fputs(", which is ", out);
        write_value(other, finding->other, out);
    } else if (other->line > 0) {
        fprintf(out, " of line %u", other->line);
    }
}

/* Names are in structs, `step` bytes apart. */
static void write_nearest(const char *names, size_t count, size_t step, const char *name, FILE *out)
{
    const char *nearest = names;

    for (size_t at = 1; at < count; at++)
        if (edit_distance(name, names + at * step) < edit_distance(name, nearest))
            nearest = names + at * step;
    if (count > 0 && *nearest)
        fprintf(out, ", the nearest is \"%s\"", nearest);
}

/* `word` begins with "$": see settings_faults.h. */
static void write_word(const struct settings_judge *judge, const struct settings_finding *finding,
                       const char *word, FILE *out)
{
    const struct settings *settings = judge->settings;

    if (strncmp(word, "$place", 6) == 0 || strncmp(word, "$value", 6) == 0)
        write_other(judge, finding, word[1] == 'v', out);
    else if (strncmp(word, "$node", 5) == 0)
        write_nearest(settings->nodes->name, settings->node_count, sizeof(*settings->nodes),
                      finding->field, out);
    else if (strncmp(word, "$probe", 6) == 0)
        write_nearest(settings->probes->name, settings->probe_count, sizeof(*settings->probes),
                      finding->field, out);
    else
        write_nearest(settings->routers->params.name, settings->router_count,
                      sizeof(*settings->routers), finding->field, out);
}

static void write_sentence(const struct settings_judge *judge,
                           const struct settings_finding *finding, FILE *out)
{
    const char *text = sentences[finding->fault].text;
    const char *word = strchr(text, '$');

    if (word) {
        fwrite(text, 1, (size_t)(word - text), out);
        write_word(judge, finding, word, out);
        text = word + 1 + strspn(word + 1, "abcdefghijklmnopqrstuvwxyz");
    }
    fputs(text, out);
}

/* The user and password of a URL are not for a log, nor is a secret in the wrong place. */
static bool is_shown(const struct settings_finding *finding)
{
    return finding->fault != SETTINGS_FAULT_WHICH_ROUTER &&
           finding->fault != SETTINGS_FAULT_URL_USER &&
           finding->fault != SETTINGS_FAULT_ENVIRONMENT_SECRET;
}

static void judge_one(const struct settings_judge *judge, const struct settings_finding *finding)
{
    const struct origin *origin = origin_of(judge, finding->field);
    struct mistakes *list = sentences[finding->fault].warns ? judge->warnings : judge->mistakes;
    FILE *out = begin(judge, list, finding->field);

    if (origin && is_shown(finding)) {
        fputs("is ", out);
        write_value(origin, finding->field, out);
        fputs(", ", out);
    }
    write_sentence(judge, finding, out);
    mistake_end(list);
}

/* "live" and "GET" are 0, as if they were not written, so settings_check does not see them. */
static void judge_zeros(const struct settings_judge *judge, const struct probe_params *probe)
{
    for (const struct key *key = settings_keys_probe; key->name; key++) {
        const char *field = (const char *)probe + key->offset;
        const enum settings_fault fault = settings_check_probe_owner(probe, key->offset);
        if (fault != SETTINGS_FAULTS && *field == 0 &&
            origin_is_written(judge->settings->origins, field))
            judge_one(judge, &(struct settings_finding){fault, field, NULL});
    }
}

int settings_judge_all(const struct settings_judge *judge)
{
    const size_t found = settings_check_all(judge->settings, NULL, 0);
    struct settings_finding *findings = calloc(found + 1, sizeof(*findings));

    if (!findings)
        return -ENOMEM;
    (void)settings_check_all(judge->settings, findings, found); /* the same as before */
    for (size_t at = 0; at < found; at++)
        judge_one(judge, &findings[at]);
    for (size_t at = 0; at < judge->settings->probe_count; at++)
        judge_zeros(judge, &judge->settings->probes[at]);
    free(findings);
    return 0;
}
