/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/distribution/yaml_copy.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/strbuf.h"
#include "supervisord/distribution/yaml_edit.h"
#include "supervisord/distribution/yaml_value.h"

#define PATH_BYTES 256
#define KEY_CHARS  "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-"

/* Of duplicate and merged keys, only the last one counts. */
static bool is_effective(const struct yaml_tree_node *map, const struct yaml_tree_item *item)
{
    return yaml_tree_find(map, item->key->text) == item->value;
}

/* A value on one line, in flow style. */

static void print_value(const struct yaml_tree_node *node, FILE *out);

static void print_scalar(const struct yaml_tree_node *node, FILE *out)
{
    const enum yaml_value_kind kind = yaml_value_parse_scalar(node->text, node->is_unquoted).kind;

    if (kind != YAML_VALUE_STRING) {
        fputs(kind == YAML_VALUE_NULL ? "null" : node->text, out);
        return;
    }
    fputc('"', out);
    for (const char *c = node->text; *c != '\0'; c++) {
        if ((unsigned char)*c < ' ' || *c == '\x7f')
            fprintf(out, "\\x%02x", (unsigned)*c);
        else
            fprintf(out, "%s%c", strchr("\"\\", *c) ? "\\" : "", *c);
    }
    fputc('"', out);
}

struct map_printer {
    const struct yaml_tree_node *map;
    const char *separator;
    FILE *out;
};

static void print_pair(void *owner, const struct yaml_tree_item *item)
{
    struct map_printer *printer = owner;

    if (!is_effective(printer->map, item))
        return;
    fputs(printer->separator, printer->out);
    printer->separator = ", ";
    print_scalar(item->key, printer->out);
    fputs(": ", printer->out);
    print_value(item->value, printer->out);
}

static void print_value(const struct yaml_tree_node *node, FILE *out)
{
    switch (node->kind) {
    case YAML_TREE_SCALAR:
        print_scalar(node, out);
        break;
    case YAML_TREE_LIST:
        fputc('[', out);
        for (const struct yaml_tree_item *item = node->first_item; item; item = item->next) {
            print_value(item->value, out);
            fputs(item->next ? ", " : "", out);
        }
        fputc(']', out);
        break;
    case YAML_TREE_MAP:
        fputc('{', out);
        yaml_tree_for_each(node, print_pair, &(struct map_printer){node, "", out});
        fputc('}', out);
        break;
    }
}

char *yaml_copy_format_value(const struct yaml_tree_node *value)
{
    char *line = NULL;
    size_t line_bytes;
    FILE *out = open_memstream(&line, &line_bytes);

    if (!out)
        return NULL;
    print_value(value, out);
    if (fclose(out) == 0)
        return line;
    free(line);
    return NULL;
}

static int set_on_one_line(char **text, const char *path, const struct yaml_tree_node *value,
                           struct err *err)
{
    CLEANUP(cleanup_free_string) char *line = yaml_copy_format_value(value);

    if (!line)
        return err_set(err, ENOMEM, "out of memory");
    const int r = yaml_edit_set(text, path, line, err);
    return MIN(r, 0);
}

/* A map as a section, with one key on each line. */

bool yaml_copy_is_plain_key(const char *key)
{
    return key[0] != '\0' && key[strspn(key, KEY_CHARS)] == '\0';
}

struct section_copier {
    char **text;
    const char *path;
    const struct yaml_tree_node *map;
    struct err *err;
    int result;
};

static void copy_pair(void *owner, const struct yaml_tree_item *item)
{
    struct section_copier *copier = owner;
    const char *key = item->key->text;
    char path[PATH_BYTES];

    if (copier->result < 0 || !is_effective(copier->map, item))
        return;
    if (!yaml_copy_is_plain_key(key) ||
        strbuf_format_exact(path, sizeof(path), "%s.%s", copier->path, key) < 0)
        copier->result = err_set(
            copier->err, EINVAL,
            "a key of %s is too long, or has other characters than letters, digits, _ and -",
            copier->path);
    else
        copier->result = yaml_copy_value(copier->text, path, item->value, copier->err);
}

int yaml_copy_value(char **text, const char *path, const struct yaml_tree_node *value,
                    struct err *err)
{
    struct section_copier copier = {text, path, value, err, .result = 0};

    if (value->kind != YAML_TREE_MAP)
        return set_on_one_line(text, path, value, err);
    yaml_tree_for_each(value, copy_pair, &copier);
    return copier.result;
}
