/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/setup/setup_answers.h"

#include <stdio.h>
#include <string.h>

#define LOWER  "abcdefghijklmnopqrstuvwxyz"
#define DIGITS "0123456789"

static void complete(char *text, const char *other, size_t size_bytes)
{
    if (text[0] == '\0')
        memcpy(text, other, size_bytes);
}

void setup_answers_complete(struct setup_answers *answers, const struct setup_answers *other)
{
    if (answers->node_count == 0) {
        answers->node_count = other->node_count;
        memcpy(answers->nodes, other->nodes, sizeof(answers->nodes));
    }
    /* A secret belongs to its access key: that of another one would only be refused. */
    if (answers->access_key[0] == '\0' || strcmp(answers->access_key, other->access_key) == 0)
        complete(answers->secret_key, other->secret_key, sizeof(answers->secret_key));
    complete(answers->access_key, other->access_key, sizeof(answers->access_key));
    complete(answers->address, other->address, sizeof(answers->address));
    complete(answers->vrid, other->vrid, sizeof(answers->vrid));
    complete(answers->port, other->port, sizeof(answers->port));
    complete(answers->endpoint, other->endpoint, sizeof(answers->endpoint));
    complete(answers->region, other->region, sizeof(answers->region));
    complete(answers->bucket, other->bucket, sizeof(answers->bucket));
    complete(answers->certificate, other->certificate, sizeof(answers->certificate));
    complete(answers->private_key, other->private_key, sizeof(answers->private_key));
}

bool setup_answers_same_cluster(const struct setup_answers *a, const struct setup_answers *b)
{
    if (a->node_count != b->node_count || strcmp(a->address, b->address) != 0 ||
        strcmp(a->vrid, b->vrid) != 0)
        return false;
    for (size_t at = 0; at < a->node_count; at++)
        if (strcmp(a->nodes[at].name, b->nodes[at].name) != 0 ||
            strcmp(a->nodes[at].address, b->nodes[at].address) != 0)
            return false;
    return true;
}

bool setup_answers_same_store(const struct setup_answers *a, const struct setup_answers *b)
{
    return strcmp(a->endpoint, b->endpoint) == 0 && strcmp(a->region, b->region) == 0 &&
           strcmp(a->bucket, b->bucket) == 0 && strcmp(a->port, b->port) == 0 &&
           strcmp(a->access_key, b->access_key) == 0 && strcmp(a->secret_key, b->secret_key) == 0 &&
           strcmp(a->certificate, b->certificate) == 0 &&
           strcmp(a->private_key, b->private_key) == 0;
}

const char *setup_answers_judge_bucket(const char *name)
{
    const size_t length = strlen(name);

    if (length < 3 || length > 63)
        return "must have 3 to 63 characters";
    if (name[strspn(name, LOWER DIGITS "-.")] != '\0')
        return "must have lower case letters, digits, '-' and '.' only";
    if (strspn(name, "-.") > 0 || strchr("-.", name[length - 1]))
        return "must begin and end with a letter or digit";
    return NULL;
}

const char *setup_answers_judge_key(const char *key)
{
    if (key[0] == '\0')
        return "is empty";
    for (; *key; key++)
        if (*key <= ' ' || *key > '~')
            return "holds a blank or a character that is not ASCII";
    return NULL;
}

static unsigned number_of(const char *digits, size_t *ret_length)
{
    unsigned number = 0;

    for (*ret_length = 0; digits[*ret_length] >= '0' && digits[*ret_length] <= '9' && number < 1000;
         ++*ret_length)
        number = 10 * number + (unsigned)(digits[*ret_length] - '0');
    return number;
}

static void write_host(char host[64], const char *from, size_t head, unsigned number)
{
    const char *tail = strchr(from, '}') + 1;

    snprintf(host, 64, "%.*s%u%.*s", (int)head, from, number, (int)strcspn(tail, ":/ "), tail);
}

/* One server, or a range of them: "10.0.0.{11...14}". */
static size_t take_hosts(const char *from, size_t length, char hosts[][64], size_t most)
{
    const size_t head = strcspn(from, "{");
    size_t digits, more;

    if (length == 0 || length >= 64 || most == 0)
        return 0;
    if (head >= length) {
        memset(hosts[0], 0, 64);
        memcpy(hosts[0], from, length);
        return 1;
    }
    const unsigned first = number_of(from + head + 1, &digits);
    if (digits == 0 || strncmp(from + head + 1 + digits, "...", 3) != 0)
        return 0;
    const unsigned last = number_of(from + head + 4 + digits, &more);
    if (more == 0 || from[head + 4 + digits + more] != '}' || last < first || last - first >= most)
        return 0;
    for (unsigned number = first; number <= last; number++)
        write_host(hosts[number - first], from, head, number);
    return last - first + 1;
}

size_t setup_answers_hosts(const char *volumes, char hosts[][64], size_t most)
{
    size_t count = 0;

    for (const char *at = strstr(volumes, "://"); at; at = strstr(at, "://")) {
        at += 3;
        count += take_hosts(at, strcspn(at, ":/ "), hosts + count, most - count);
    }
    return count;
}
