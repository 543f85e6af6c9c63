/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/registry_reading.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "supervisord/settings/yaml_value.h"

#define NS_PER_MS 1000000

/* A group that is being read. */
struct place {
    struct registry_reading *reading;
    const struct registry_key *members;
    const struct registry_key *key; /* of all values there, where the names are free */
};

static void write_sentence(char *said, size_t size_bytes, const struct yaml_tree_node *node,
                           const char *sentence)
{
    const int length =
        node && node->variable
            ? snprintf(said, size_bytes, "%.60s: %s", node->variable, sentence)
            : snprintf(said, size_bytes, "line %u: %s", node ? node->line : 1, sentence);

    for (int at = 0; at < length && (size_t)at < size_bytes && said[at]; at++)
        said[at] = (unsigned char)said[at] < ' ' || said[at] == '\x7f' ? '?' : said[at];
}

void registry_reading_refuse(struct registry_reading *reading, unsigned versions,
                             const struct yaml_tree_node *node, const char *format, ...)
{
    char sentence[REGISTRY_READING_SAID];
    va_list args;

    va_start(args, format);
    vsnprintf(sentence, sizeof(sentence), format, args);
    va_end(args);
    for (unsigned version = REGISTRY_2; version <= REGISTRY_3; version <<= 1)
        if (versions & version & ~reading->refused_by)
            write_sentence(reading->said[version - 1], sizeof(reading->said[0]), node, sentence);
    reading->refused_by |= versions;
}

void registry_reading_wonder(struct registry_reading *reading, const struct yaml_tree_node *node,
                             const char *format, ...)
{
    char sentence[REGISTRY_READING_SAID];
    va_list args;

    va_start(args, format);
    vsnprintf(sentence, sizeof(sentence), format, args);
    va_end(args);
    if (reading->stranger[0] == '\0')
        write_sentence(reading->stranger, sizeof(reading->stranger), node, sentence);
}

void registry_reading_remark(struct registry_reading *reading, const struct yaml_tree_node *node,
                             const char *format, ...)
{
    char sentence[REGISTRY_READING_SAID], said[REGISTRY_READING_SAID];
    va_list args;

    va_start(args, format);
    vsnprintf(sentence, sizeof(sentence), format, args);
    va_end(args);
    write_sentence(said, sizeof(said), node, sentence);
    if (strlen(said) + 1 > sizeof(reading->remarks) - reading->remarks_bytes)
        return;
    memcpy(reading->remarks + reading->remarks_bytes, said, strlen(said) + 1);
    reading->remarks_bytes += strlen(said) + 1;
}

const struct yaml_tree_node *registry_reading_next(const struct registry_reading *reading,
                                                   enum registry_meaning means,
                                                   const struct yaml_tree_node *before)
{
    bool is_behind = before == NULL;

    for (size_t at = 0; at < reading->found_count; at++) {
        const struct registry_found *found = &reading->found[at];
        if (found->means == means && is_behind)
            return found->node;
        is_behind = is_behind || (found->means == means && found->node == before);
    }
    return NULL;
}

const char *registry_reading_text(const struct registry_reading *reading,
                                  enum registry_meaning means)
{
    const struct yaml_tree_node *node = registry_reading_next(reading, means, NULL);

    return node ? node->text : "";
}

static void refuse_here(struct registry_reading *reading, const struct registry_key *key,
                        const struct yaml_tree_node *node, const char *must)
{
    registry_reading_refuse(reading, key->versions, node, "%s: must be %s", reading->path, must);
}

/* Nothing that was found here for the key, and for those in it, counts any more. */
static void forget(struct registry_reading *reading, const struct registry_key *key)
{
    size_t kept = reading->found_before;

    for (size_t at = kept; at < reading->found_count && key->means; at++)
        if (reading->found[at].means != key->means)
            reading->found[kept++] = reading->found[at];
    if (key->means)
        reading->found_count = kept;
    for (const struct registry_key *member = key->members; member && member->name; member++)
        forget(reading, member);
}

static void keep(struct registry_reading *reading, const struct registry_key *key,
                 const struct yaml_tree_node *node)
{
    if (!key->means)
        return;
    if (reading->found_count == REGISTRY_READING_FOUND_MAX)
        registry_reading_refuse(reading, REGISTRY_ANY, node,
                                "%s: names more than %d files and places", reading->path,
                                REGISTRY_READING_FOUND_MAX);
    else
        reading->found[reading->found_count++] = (struct registry_found){key->means, node};
}

static bool has_word(const char *words, const char *text, bool is_exact)
{
    const size_t length = strlen(text);

    for (size_t word; *words; words += word + (words[word] == ' ')) {
        word = strcspn(words, " ");
        if (word == length &&
            (is_exact ? memcmp(words, text, word) == 0 : strncasecmp(words, text, word) == 0))
            return true;
    }
    return false;
}

/* A number is one of nanoseconds, which nobody means. */
static bool take_span(struct registry_reading *reading, const struct yaml_tree_node *node,
                      const struct yaml_value *value)
{
    int64_t ns;

    if (value->kind == YAML_VALUE_TEXT)
        return yaml_value_span(node->text, &ns);
    if (value->kind != YAML_VALUE_TRUTH && value->whole > 0 && value->whole < NS_PER_MS)
        registry_reading_remark(
            reading, node, "%s: is %.16s, which the registry takes for nanoseconds: write %.16ss",
            reading->path, node->text, node->text);
    return value->kind != YAML_VALUE_TRUTH;
}

/* NULL: the value is right. */
static const char *judge_scalar(struct registry_reading *reading, const struct registry_key *key,
                                const struct yaml_tree_node *node, const struct yaml_value *value)
{
    const bool is_text = value->kind == YAML_VALUE_TEXT;

    switch (key->kind) {
    case REGISTRY_FLAG:
        return value->kind == YAML_VALUE_TRUTH ? NULL : "true or false";
    case REGISTRY_NUMBER:
        return !is_text && value->kind != YAML_VALUE_TRUTH ? NULL : "a number";
    case REGISTRY_SPAN:
        return take_span(reading, node, value) ? NULL : "a duration as in \"30s\"";
    case REGISTRY_WORD:
    case REGISTRY_EXACT:
        return has_word(key->words, node->text, key->kind == REGISTRY_EXACT) ? NULL : key->words;
    case REGISTRY_TEXT:
    case REGISTRY_SECTION:
        return NULL;
    case REGISTRY_TEXTS:
    case REGISTRY_GROUPS:
        return "a list";
    case REGISTRY_HEADERS:
    case REGISTRY_OPTIONS:
    case REGISTRY_GROUP:
    case REGISTRY_LISTS:
        break;
    }
    return "a mapping";
}

static void take_scalar(struct registry_reading *reading, const struct registry_key *key,
                        const struct yaml_tree_node *node)
{
    const struct yaml_value value = yaml_value_read(node->text, node->is_plain);

    if (value.kind == YAML_VALUE_NOTHING)
        return;
    const char *must = judge_scalar(reading, key, node, &value);
    if (must && must == key->words)
        registry_reading_refuse(reading, key->versions, node, "%s: must be one of %s",
                                reading->path, must);
    else if (must)
        refuse_here(reading, key, node, must);
    else
        keep(reading, key, node);
}

static void take_value(struct registry_reading *reading, const struct registry_key *key,
                       const struct yaml_tree_node *node);

static void take_list(struct registry_reading *reading, const struct registry_key *key,
                      const struct yaml_tree_node *node)
{
    struct registry_key element = *key;

    element.kind = key->kind == REGISTRY_TEXTS ? REGISTRY_TEXT : REGISTRY_GROUP;
    for (const struct yaml_tree_item *item = node->first; item; item = item->next) {
        const size_t before = reading->found_before;
        reading->found_before = reading->found_count;
        take_value(reading, &element, item->value);
        reading->found_before = before;
    }
}

static const struct registry_key *find(const struct registry_key *members, const char *name)
{
    for (; members->name; members++)
        if (strcmp(members->name, name) == 0)
            return members;
    return NULL;
}

static void take_pair(void *owner, const struct yaml_tree_item *item)
{
    const struct place *place = owner;
    struct registry_reading *reading = place->reading;
    const struct registry_key *key =
        place->key ? place->key : find(place->members, item->name->text);
    const size_t length = strlen(reading->path);

    if (!key)
        return;
    snprintf(reading->path + length, sizeof(reading->path) - length, "%s%s", length > 0 ? "." : "",
             item->name->text);
    if (!place->key && (key->kind != REGISTRY_GROUP || item->value->kind == YAML_TREE_SCALAR))
        forget(reading, key); /* a group that comes twice is one */
    take_value(reading, key, item->value);
    reading->path[length] = '\0';
}

/* All values are judged alike where the names are free. */
static void take_map(struct registry_reading *reading, const struct registry_key *key,
                     const struct yaml_tree_node *node)
{
    struct registry_key value = *key;
    struct place place = {reading, key->members, NULL};

    value.kind = key->kind == REGISTRY_HEADERS ? REGISTRY_TEXTS : REGISTRY_GROUPS;
    value.means = REGISTRY_MEANS_NOTHING;
    if (key->kind != REGISTRY_GROUP)
        place.key = &value;
    keep(reading, key, node);
    if (key->kind != REGISTRY_OPTIONS)
        yaml_tree_each(node, take_pair, &place);
}

static void take_value(struct registry_reading *reading, const struct registry_key *key,
                       const struct yaml_tree_node *node)
{
    const bool is_list = key->kind == REGISTRY_TEXTS || key->kind == REGISTRY_GROUPS;
    const bool is_map = key->kind == REGISTRY_GROUP || key->kind == REGISTRY_HEADERS ||
                        key->kind == REGISTRY_OPTIONS || key->kind == REGISTRY_LISTS;

    if (node->kind == YAML_TREE_SCALAR)
        take_scalar(reading, key, node);
    else if (key->kind == REGISTRY_SECTION)
        keep(reading, key, node);
    else if (node->kind == YAML_TREE_LIST && is_list)
        take_list(reading, key, node);
    else if (node->kind == YAML_TREE_MAP && is_map)
        take_map(reading, key, node);
    else
        refuse_here(reading, key, node, is_list ? "a list" : is_map ? "a mapping" : "one value");
}

static bool is_nothing(const struct yaml_tree_node *node)
{
    return node->kind == YAML_TREE_SCALAR &&
           yaml_value_read(node->text, node->is_plain).kind == YAML_VALUE_NOTHING;
}

void registry_reading_take(struct registry_reading *reading, const struct yaml_tree_node *root)
{
    const struct registry_key *keys = registry_key_root();
    const struct yaml_tree_node *version = yaml_tree_find(root, keys->name);
    struct place place = {reading, keys, NULL};

    if (!root || (root->kind == YAML_TREE_MAP && (!version || is_nothing(version)))) {
        registry_reading_refuse(reading, REGISTRY_ANY, NULL,
                                "version: is missing, so this is no registry's configuration");
        return;
    }
    if (root->kind != YAML_TREE_MAP) {
        registry_reading_refuse(reading, REGISTRY_ANY, root,
                                "is %s, must be a registry's configuration",
                                root->kind == YAML_TREE_LIST ? "a list" : "one value");
        return;
    }
    yaml_tree_each(root, take_pair, &place);
}
