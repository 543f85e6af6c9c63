/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/retention/keep_file.h"

#include <errno.h>
#include <string.h>

#include "base/file.h"
#include "base/strbuf.h"

#define SEPARATORS      " \t\r,;\"'"
#define HOST_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-:[]"

/* `repository` is NULL for a digest in any repository. */
static void pin_digest(const struct gc_mark_state *mark, const char *repository, const char *digest)
{
    struct gc_blob *blob = gc_graph_find_blob(mark, digest);

    if (!blob)
        return;
    blob = gc_plan_resolve_digest_alias(blob);
    blob->is_pinned = true;
    for (struct gc_link_file *link = blob->links; link; link = link->next)
        link->is_pinned |= link->kind == STORE_KEY_REVISION_LINK &&
                           (!repository || strcmp(link->repository->name, repository) == 0);
}

/* Returns false if a name is invalid. `tag` or `digest` may be NULL. */
static bool pin_image(const struct gc_mark_state *mark, const char *repository, const char *tag,
                      const char *digest)
{
    if (!store_key_is_valid_name(repository, tag ? tag : "latest"))
        return false;
    struct gc_tag *stored_tag = tag ? gc_graph_find_tag(mark, repository, tag) : NULL;
    if (stored_tag)
        stored_tag->current_link.is_pinned = true;
    if (digest)
        pin_digest(mark, repository, digest);
    return true;
}

/* Parses DIGEST or [SCHEME://][HOST/]REPOSITORY[:TAG][@DIGEST]. */
static bool pin_reference(const struct gc_mark_state *mark, char *text)
{
    char digest[STORE_KEY_DIGEST_BYTES], *scheme_end = strstr(text, "://");
    char *name = scheme_end ? scheme_end + strlen("://") : text;
    const char *at = strchr(name, '@'), *digest_text = at ? at + 1 : name;
    const bool has_digest = store_key_parse_digest(digest_text, strlen(digest_text), digest) &&
                            store_key_is_supported_digest(digest);

    if (has_digest && (!at || at == name)) {
        pin_digest(mark, NULL, digest);
        return true;
    }
    if (at ? !has_digest : string_has_prefix(name, STORE_KEY_SHA256_PREFIX))
        return false;
    name[strcspn(name, "@")] = '\0';
    const size_t host_length = strspn(name, HOST_CHARACTERS);
    const bool has_host = name[host_length] == '/' && (strcspn(name, ".:") < host_length ||
                                                       string_has_prefix(name, "localhost/"));
    char *path = has_host ? name + host_length + 1 : name;
    char *tag = strchr(path, ':');
    if (tag)
        *tag++ = '\0';
    else if (!at && !strchr(name, '/'))
        return false; /* A single word could be a repository, a tag or a column's title. */
    const char *tag_name = tag || at ? tag : "latest";
    /* What looks like a host can also be the start of a repository's name. */
    (void)pin_image(mark, name, tag_name, at ? digest : NULL);
    return pin_image(mark, path, tag_name, at ? digest : NULL);
}

int gc_keep_file_parse(const struct gc_mark_state *mark, char *text, size_t length)
{
    struct err *err = mark->store->err;

    if (strlen(text) != length)
        return err_set(err, EINVAL, "is not ASCII or UTF-8 text");
    text += string_bom_bytes(text);
    /* A failed command leaves an empty file behind. */
    if (text[strspn(text, SEPARATORS "\n")] == '\0')
        return err_set(err, EINVAL, "is empty; if no image must stay, write a # comment into it");
    for (size_t number = 1; text; number++) {
        char *line = strsep(&text, "\n"), *rest;

        for (char *comment = line; (comment = strchr(comment, '#'));)
            memset(comment, ' ', strcspn(comment, "\r"));
        for (char *word = strtok_r(line, SEPARATORS, &rest); word;
             word = strtok_r(NULL, SEPARATORS, &rest)) {
            char quoted[41];

            strbuf_format_message(quoted, sizeof(quoted), "%s", word);
            if (!pin_reference(mark, word))
                return err_set(err, EINVAL,
                               "has \"%s\" in line %zu, which is not REPOSITORY:TAG, "
                               "REPOSITORY@DIGEST or DIGEST",
                               quoted, number);
        }
    }
    return 0;
}

int gc_keep_file_load(const struct gc_mark_state *mark, const char *path)
{
    struct err *err = mark->store->err;
    struct file file;
    int r = file_read(path, STORE_OBJECT_BYTES_MAX, &file, err);

    if (r == 0) {
        r = gc_keep_file_parse(mark, file.bytes, file.length_bytes);
        file_free(&file);
    }
    return r < 0 ? err_set(err, -r, "gc.keep_file %s %s", path, err->text) : 0;
}
