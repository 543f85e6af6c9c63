/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/leftover.h"

#include <string.h>

#include "base/strbuf.h"

/* Returns false if the key would be too long for the storage. */
static bool format_link_key(const struct gc_tag *tag, const char *directory,
                            char ret_key[STORE_KEY_BYTES])
{
    return strbuf_format_exact(ret_key, STORE_KEY_BYTES, "%s%ssha256/%s/link",
                               tag->current_link.repository->prefix, directory,
                               tag->target->digest + strlen(STORE_KEY_SHA256_PREFIX)) == 0;
}

static bool is_link_listed(const struct gc_mark_state *mark, const struct gc_tag *tag,
                           const char *directory)
{
    char key[STORE_KEY_BYTES];

    if (!format_link_key(tag, directory, key))
        return false;
    const struct gc_link_file *link = gc_graph_find_link(mark, key);
    return link && link->fingerprint != 0;
}

static bool seems_leftover(const struct gc_mark_state *mark, const struct gc_tag *tag)
{
    if (!tag->target || tag->current_link.fingerprint == 0)
        return false;
    /* No client can delete a manifest's data, so a tag without that is damaged. */
    if (tag->target->content_state != GC_CONTENT_VALID_MANIFEST ||
        !store_key_is_sha256(tag->target->digest))
        return false;
    /* Distribution 2.8 also serves a manifest through a layer link. */
    return !is_link_listed(mark, tag, STORE_KEY_REVISIONS_DIR) &&
           !is_link_listed(mark, tag, STORE_KEY_LAYERS_DIR);
}

static int handle_revision_link(void *owner, const struct store_request *request, const char *bytes,
                                size_t length)
{
    struct gc_tag *tag = request->context;

    (void)owner;
    (void)length;
    tag->is_leftover = bytes == NULL;
    return 0;
}

static int ignore_read_error(void *owner, const struct store_request *request,
                             const struct store_read_failure *failure)
{
    (void)owner;
    (void)request;
    (void)failure;
    return 0;
}

/* A listing can show the tag of a concurrent push without its revision link, so a read decides. */
int gc_leftover_find_tags(struct gc_mark_state *mark)
{
    const struct store_handlers handlers = {
        .on_read = handle_revision_link,
        .on_read_error = mark->is_verifying ? ignore_read_error : NULL,
    };
    int r = 0;

    for (struct gc_tag *tag = mark->graph.tags; tag && r == 0; tag = tag->next) {
        char key[STORE_KEY_BYTES];

        tag->is_leftover = false;
        if (seems_leftover(mark, tag) && format_link_key(tag, STORE_KEY_REVISIONS_DIR, key))
            r = store_enqueue(mark->store, STORE_READ, tag, "%s", key);
    }
    return r < 0 ? r : store_run_requests(mark->store, &handlers);
}
