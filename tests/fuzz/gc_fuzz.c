/* SPDX-License-Identifier: GPL-2.0-or-later */
/* All that the collector reads from a store, and an order of another node. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "supervisord/gc/gc_manifest.h"
#include "supervisord/gc/gc_page.h"
#include "supervisord/gc/gc_untagged.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length);

static void check_key(const char *text)
{
    const struct gc_key key = gc_key_parse(text);

    assert(key.repository_bytes <= strlen(text));
    if (key.kind != GC_KEY_OTHER && key.kind != GC_KEY_UNKNOWN && key.kind != GC_KEY_TAG)
        assert(digest_is_text(key.digest) && strstr(text, key.digest) && !strstr(text, "/../"));
}

static int take_entry(void *owner, struct gc_store_entry *entry)
{
    (void)owner;
    assert(entry->written_ns >= 0);
    check_key(entry->key);
    return 0;
}

static int take_name(void *owner, const char *digest, bool is_subject)
{
    (void)owner;
    (void)is_subject;
    assert(digest_is_text(digest));
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    const char *raw = (const char *)bytes;
    char token[GC_PAGE_TOKEN_BYTES], digest[DIGEST_TEXT_BYTES], *text = strndup(raw, length);
    struct arena *arena = arena_new();
    struct gc_order order;
    struct err err;

    assert(text && arena);
    check_key(text);
    (void)gc_key_digest(raw, length, digest);
    (void)gc_page_read(raw, length, take_entry, NULL, token);
    (void)gc_manifest_read(raw, length, take_name, NULL, &err);
    gc_untagged_parse(&(struct gc_mark){.arena = arena}, raw, length);
    (void)wire_decode(&gc_message_order, bytes, length, &order, sizeof(order));
    arena_free(arena);
    free(text);
    return 0;
}
