/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/gc/gc_manifest.h"

#include <errno.h>
#include <string.h>
#include <strings.h>

#include <json-c/json.h>

#include "supervisord/gc/gc_key.h"

#define DEPTH_MAX 16

struct walk {
    gc_manifest_take *take;
    void *owner;
    struct json_object *subject;
    struct err *err;
};

static struct json_object *member(struct json_object *object, const char *name, enum json_type type)
{
    struct json_object *value = NULL;

    return json_object_object_get_ex(object, name, &value) && json_object_is_type(value, type)
               ? value
               : NULL;
}

static bool is_known(struct json_object *root)
{
    static const char *const types[] = {
        "application/vnd.oci.image.manifest.v1+json",
        "application/vnd.oci.image.index.v1+json",
        "application/vnd.docker.distribution.manifest.v2+json",
        "application/vnd.docker.distribution.manifest.list.v2+json",
    };
    struct json_object *type = member(root, "mediaType", json_type_string);

    if (json_object_get_int(member(root, "schemaVersion", json_type_int)) != 2)
        return false;
    if (!type) /* optional in OCI */
        return member(root, "config", json_type_object) ||
               member(root, "manifests", json_type_array);
    for (size_t at = 0; at < sizeof(types) / sizeof(types[0]); at++)
        if (strcmp(json_object_get_string(type), types[at]) == 0)
            return true;
    return false;
}

static int take_digest(const struct walk *walk, struct json_object *value, bool is_subject)
{
    char digest[DIGEST_TEXT_BYTES];

    if (!json_object_is_type(value, json_type_string) ||
        !gc_key_digest(json_object_get_string(value), (size_t)json_object_get_string_len(value),
                       digest))
        return err_set(walk->err, EPROTO, "names a digest that is not sha256");
    const int failed = walk->take(walk->owner, digest, is_subject);
    return failed < 0 ? err_set(walk->err, -failed, "cannot be noted: %s", strerror(-failed)) : 0;
}

static int visit(const struct walk *walk, struct json_object *value)
{
    int failed = 0;

    if (json_object_is_type(value, json_type_array))
        for (size_t at = 0; at < json_object_array_length(value) && failed == 0; at++)
            failed = visit(walk, json_object_array_get_idx(value, at));
    if (!json_object_is_type(value, json_type_object))
        return failed;
    const struct json_object_iterator end = json_object_iter_end(value);
    struct json_object_iterator at = json_object_iter_begin(value);
    for (; failed == 0 && !json_object_iter_equal(&at, &end); json_object_iter_next(&at)) {
        const char *name = json_object_iter_peek_name(&at);

        if (strcasecmp(name, "digest") == 0)
            failed = take_digest(walk, json_object_iter_peek_value(&at), value == walk->subject);
        else if (strcmp(name, "annotations") != 0) /* free text under free names */
            failed = visit(walk, json_object_iter_peek_value(&at));
    }
    return failed;
}

int gc_manifest_read(const char *bytes, size_t length_bytes, gc_manifest_take *take, void *owner,
                     struct err *err)
{
    struct json_tokener *tokener =
        length_bytes <= GC_MANIFEST_BYTES ? json_tokener_new_ex(DEPTH_MAX) : NULL;
    int failed;

    if (!tokener)
        return err_set(err, EFBIG, "is too large");
    struct json_object *root = json_tokener_parse_ex(tokener, bytes, (int)length_bytes);
    const struct walk walk = {take, owner, member(root, "subject", json_type_object), err};
    if (!root || json_tokener_get_parse_end(tokener) != length_bytes)
        failed = err_set(err, EPROTO, "is no JSON");
    else if (!is_known(root))
        failed = err_set(err, EPROTO, "is of an unknown format");
    else
        failed = visit(&walk, root);
    json_object_put(root);
    json_tokener_free(tokener);
    return failed;
}
