/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/setup/answers.h"

#include <stdio.h>
#include <string.h>

#define LOWERCASE_LETTERS "abcdefghijklmnopqrstuvwxyz"
#define DIGITS            "0123456789"

static void fill_if_empty(char *text, const char *default_text, size_t size_bytes)
{
    if (text[0] == '\0')
        memcpy(text, default_text, size_bytes);
}

void setup_answers_fill_missing(struct setup_answers *answers, const struct setup_answers *defaults)
{
    if (answers->node_count == 0) {
        answers->node_count = defaults->node_count;
        memcpy(answers->nodes, defaults->nodes, sizeof(answers->nodes));
    }
    /*
     * Copy the secret key only if the access keys match, because MinIO would reject it with another
     * access key.
     */
    if (answers->access_key[0] == '\0' || strcmp(answers->access_key, defaults->access_key) == 0)
        fill_if_empty(answers->secret_key, defaults->secret_key, sizeof(answers->secret_key));
    fill_if_empty(answers->access_key, defaults->access_key, sizeof(answers->access_key));
    fill_if_empty(answers->virtual_address, defaults->virtual_address,
                  sizeof(answers->virtual_address));
    fill_if_empty(answers->vrid, defaults->vrid, sizeof(answers->vrid));
    fill_if_empty(answers->port, defaults->port, sizeof(answers->port));
    fill_if_empty(answers->minio_url, defaults->minio_url, sizeof(answers->minio_url));
    fill_if_empty(answers->region, defaults->region, sizeof(answers->region));
    fill_if_empty(answers->bucket, defaults->bucket, sizeof(answers->bucket));
    fill_if_empty(answers->certificate_path, defaults->certificate_path,
                  sizeof(answers->certificate_path));
    fill_if_empty(answers->private_key_path, defaults->private_key_path,
                  sizeof(answers->private_key_path));
}

bool setup_answers_have_same_regha_config(const struct setup_answers *a,
                                          const struct setup_answers *b)
{
    if (a->node_count != b->node_count || strcmp(a->virtual_address, b->virtual_address) != 0 ||
        strcmp(a->vrid, b->vrid) != 0)
        return false;
    for (size_t i = 0; i < a->node_count; i++)
        if (strcmp(a->nodes[i].name, b->nodes[i].name) != 0 ||
            strcmp(a->nodes[i].address, b->nodes[i].address) != 0)
            return false;
    return true;
}

bool setup_answers_have_same_registry_config(const struct setup_answers *a,
                                             const struct setup_answers *b)
{
    return strcmp(a->minio_url, b->minio_url) == 0 && strcmp(a->region, b->region) == 0 &&
           strcmp(a->bucket, b->bucket) == 0 && strcmp(a->port, b->port) == 0 &&
           strcmp(a->access_key, b->access_key) == 0 && strcmp(a->secret_key, b->secret_key) == 0 &&
           strcmp(a->certificate_path, b->certificate_path) == 0 &&
           strcmp(a->private_key_path, b->private_key_path) == 0;
}

const char *setup_answers_validate_bucket(const char *name)
{
    const size_t length = strlen(name);

    if (length < 3 || length > 63)
        return "must have 3 to 63 characters";
    if (name[strspn(name, LOWERCASE_LETTERS DIGITS "-.")] != '\0')
        return "must have lower case letters, digits, '-' and '.' only";
    if (strspn(name, "-.") > 0 || strchr("-.", name[length - 1]))
        return "must begin and end with a letter or digit";
    return NULL;
}

const char *setup_answers_validate_s3_key(const char *key)
{
    if (key[0] == '\0')
        return "is empty";
    for (; *key; key++)
        if (*key <= ' ' || *key > '~')
            return "holds a blank or a character that is not ASCII";
    return NULL;
}

static unsigned parse_number(const char *digits, size_t *ret_length)
{
    unsigned number = 0;

    for (*ret_length = 0; digits[*ret_length] >= '0' && digits[*ret_length] <= '9' && number < 1000;
         ++*ret_length)
        number = 10 * number + (unsigned)(digits[*ret_length] - '0');
    return number;
}

static void format_expanded_host(char host[64], const char *pattern, size_t prefix_bytes,
                                 unsigned number)
{
    const char *tail = strchr(pattern, '}') + 1;

    snprintf(host, 64, "%.*s%u%.*s", (int)prefix_bytes, pattern, number, (int)strcspn(tail, ":/ "),
             tail);
}

/* Expands a single host, or a range such as "10.0.0.{11...14}". */
static size_t expand_host_pattern(const char *pattern, size_t length, char hosts[][64],
                                  size_t max_count)
{
    const size_t prefix_bytes = strcspn(pattern, "{");
    size_t first_digit_count, last_digit_count;

    if (length == 0 || length >= 64 || max_count == 0)
        return 0;
    if (prefix_bytes >= length) {
        memset(hosts[0], 0, 64);
        memcpy(hosts[0], pattern, length);
        return 1;
    }
    const unsigned range_first = parse_number(pattern + prefix_bytes + 1, &first_digit_count);
    if (first_digit_count == 0 ||
        strncmp(pattern + prefix_bytes + 1 + first_digit_count, "...", 3) != 0)
        return 0;
    const unsigned range_last =
        parse_number(pattern + prefix_bytes + 4 + first_digit_count, &last_digit_count);
    if (last_digit_count == 0 ||
        pattern[prefix_bytes + 4 + first_digit_count + last_digit_count] != '}' ||
        range_last < range_first || range_last - range_first >= max_count)
        return 0;
    for (unsigned number = range_first; number <= range_last; number++)
        format_expanded_host(hosts[number - range_first], pattern, prefix_bytes, number);
    return range_last - range_first + 1;
}

size_t setup_answers_expand_minio_hosts(const char *minio_volumes, char hosts[][64],
                                        size_t max_count)
{
    size_t count = 0;

    for (const char *p = strstr(minio_volumes, "://"); p; p = strstr(p, "://")) {
        p += 3;
        count += expand_host_pattern(p, strcspn(p, ":/ "), hosts + count, max_count - count);
    }
    return count;
}
