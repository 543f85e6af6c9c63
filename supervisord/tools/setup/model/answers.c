/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/model/answers.h"

#include <string.h>

#include "base/text/ascii.h"

#define LOWERCASE_LETTERS "abcdefghijklmnopqrstuvwxyz"
#define UPPERCASE_LETTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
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
    fill_if_empty(answers->virtual_address, defaults->virtual_address,
                  sizeof(answers->virtual_address));
    fill_if_empty(answers->vrid, defaults->vrid, sizeof(answers->vrid));
    fill_if_empty(answers->port, defaults->port, sizeof(answers->port));
    if (answers->directory[0] != '\0')
        return;
    /*
     * Copy the secret key only if the access keys match, because the storage would reject it with another
     * access key.
     */
    if (answers->access_key[0] == '\0' || strcmp(answers->access_key, defaults->access_key) == 0)
        fill_if_empty(answers->secret_key, defaults->secret_key, sizeof(answers->secret_key));
    fill_if_empty(answers->access_key, defaults->access_key, sizeof(answers->access_key));
    fill_if_empty(answers->minio_url, defaults->minio_url, sizeof(answers->minio_url));
    fill_if_empty(answers->region, defaults->region, sizeof(answers->region));
    fill_if_empty(answers->bucket, defaults->bucket, sizeof(answers->bucket));
    fill_if_empty(answers->storage_ca_path, defaults->storage_ca_path,
                  sizeof(answers->storage_ca_path));
}

const struct setup_answers_node *setup_answers_find_node(const struct setup_answers *answers,
                                                         const char *name)
{
    for (size_t i = 0; i < answers->node_count; i++)
        if (strcmp(answers->nodes[i].name, name) == 0)
            return &answers->nodes[i];
    return NULL;
}

const struct setup_answers_node *setup_answers_find_address(const struct setup_answers *answers,
                                                            const char *address)
{
    for (size_t i = 0; i < answers->node_count; i++)
        if (strcmp(answers->nodes[i].address, address) == 0)
            return &answers->nodes[i];
    return NULL;
}

bool setup_answers_have_same_nodes(const struct setup_answers *a, const struct setup_answers *b)
{
    for (size_t i = 0; i < a->node_count; i++) {
        const struct setup_answers_node *other = setup_answers_find_node(b, a->nodes[i].name);
        if (!other || strcmp(other->address, a->nodes[i].address) != 0)
            return false;
    }
    return a->node_count == b->node_count;
}

bool setup_answers_has_s3_setting(const struct setup_answers *answers)
{
    return answers->minio_url[0] || answers->region[0] || answers->bucket[0] ||
           answers->access_key[0] || answers->secret_key[0] || answers->storage_ca_path[0];
}

void setup_answers_clear_storage(struct setup_answers *answers)
{
    answers->minio_url[0] = answers->region[0] = answers->bucket[0] = '\0';
    answers->access_key[0] = answers->storage_ca_path[0] = answers->directory[0] = '\0';
    memset(answers->secret_key, 0, sizeof(answers->secret_key));
}

void setup_answers_remove_trailing_slashes(char *text)
{
    for (size_t length = strlen(text); length > 1 && text[length - 1] == '/'; length--)
        text[length - 1] = '\0';
}

void setup_answers_normalize_url(struct setup_answers *answers)
{
    setup_answers_remove_trailing_slashes(answers->minio_url);
    setup_answers_remove_trailing_slashes(answers->directory);
}

const char *setup_answers_validate_bucket(const char *name)
{
    const size_t length = strlen(name);

    if (length < 3 || length > 63)
        return "must have 3 to 63 characters";
    if (name[strspn(name, LOWERCASE_LETTERS DIGITS "-.")] != '\0')
        return "must have lowercase letters, digits, '-' and '.' only";
    if (strspn(name, "-.") > 0 || strchr("-.", name[length - 1]))
        return "must begin and end with a letter or digit";
    if (strstr(name, "..") || strstr(name, ".-") || strstr(name, "-."))
        return "must have a letter or digit on both sides of each '.'";
    return NULL;
}

const char *setup_answers_validate_region(const char *region)
{
    if (region[strspn(region, LOWERCASE_LETTERS UPPERCASE_LETTERS DIGITS "-_.")] != '\0')
        return "must have letters, digits, '-', '_' and '.' only";
    return NULL;
}

/* The access key is sent in the Authorization header, which these characters would break. */
const char *setup_answers_validate_access_key(const char *key)
{
    return strpbrk(key, " ,") ? "contains a space or a comma"
                              : setup_answers_validate_secret_key(key);
}

const char *setup_answers_validate_secret_key(const char *key)
{
    if (key[0] == '\0')
        return "is empty";
    return ascii_has_control(key) ? "contains a control character" : NULL;
}

const struct setup_s3_option setup_answers_s3_options[] = {
    {"regionendpoint", offsetof(struct setup_answers, minio_url)},
    {"region", offsetof(struct setup_answers, region)},
    {"bucket", offsetof(struct setup_answers, bucket)},
    {"accesskey", offsetof(struct setup_answers, access_key)},
    {"secretkey", offsetof(struct setup_answers, secret_key)},
};

const char *setup_answers_get_s3_value(const struct setup_answers *answers,
                                       const struct setup_s3_option *option)
{
    return (const char *)answers + option->offset;
}

const struct setup_s3_option *setup_answers_find_s3_difference(const struct setup_answers *a,
                                                               const struct setup_answers *b)
{
    for (size_t i = 0; i < SETUP_ANSWERS_S3_OPTION_COUNT; i++)
        if (strcmp(setup_answers_get_s3_value(a, &setup_answers_s3_options[i]),
                   setup_answers_get_s3_value(b, &setup_answers_s3_options[i])) != 0)
            return &setup_answers_s3_options[i];
    return NULL;
}
