/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/store/walk.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/arena.h"
#include "supervisord/tools/store/key_set.h"

struct store_walk {
    struct store_walk *next;
    struct store *store;
    struct store_request *request;
    bool lists_versions;
    struct arena *arena; /* For the pages. */
    size_t open_page_count;
    bool has_entries;
    struct store_key_set objects;             /* Including delete markers. */
    struct store_key_set versions;            /* Only for STORE_LIST_VERSIONS. */
    struct store_key_set entered_directories; /* They contain one of `objects`. */
    struct store_key_set split_directories;   /* See split_listing(). */
};

enum page_kind { PAGE_RECURSIVE, PAGE_LEVEL };

/* A place in a listing. Both strings are empty at its start. */
struct position {
    const char *key;
    const char *version_id; /* Empty for the place after all versions of the key. */
};

/* The context of a STORE_LIST_PAGE request, whose key is the directory. */
struct page {
    struct store_walk *walk;
    enum page_kind kind;
    struct position after;
};

struct page_reader {
    const struct page *page;
    const char *directory;
    const struct store_handlers *handlers;
    char last_key[STORE_KEY_BYTES]; /* The greatest one, or the key after which the page began. */
    bool has_objects;
};

static const struct position start = {"", ""};

static int fail_no_memory(const struct store *store)
{
    return err_set(store->err, ENOMEM, "out of memory");
}

static int queue_page(struct store_walk *walk, enum page_kind kind, const char *directory,
                      struct position after)
{
    struct page *page = arena_allocate(walk->arena, 1, sizeof(*page));

    after.key = arena_strdup(walk->arena, after.key);
    after.version_id = arena_strdup(walk->arena, after.version_id);
    if (!page || !after.key || !after.version_id)
        return fail_no_memory(walk->store);
    *page = (struct page){walk, kind, after};
    walk->open_page_count++;
    return store_enqueue(walk->store, STORE_LIST_PAGE, page, "%s", directory);
}

/* The entries of a page. */

static int report_entry(const struct page_reader *reader, const struct store_listing_entry *entry)
{
    struct store_walk *walk = reader->page->walk;

    walk->has_entries |= strcmp(entry->key, walk->request->key) != 0;
    return reader->handlers->on_entry(reader->handlers->owner, walk->request, entry);
}

static int enter_directories_of(struct store_walk *walk, const char *key)
{
    const char *name = key + strlen(walk->request->key), *slash = key + strlen(key);
    int r = 0;

    while (r == 0 && (slash = memrchr(name, '/', (size_t)(slash - name))))
        r = store_key_set_add(&walk->entered_directories, key, (size_t)(slash + 1 - key));
    return r == -EEXIST ? 0 : r;
}

/* These two return -EEXIST if an earlier page has had the same. */
static int add_object(struct store_walk *walk, const char *key)
{
    const int r = store_key_set_add(&walk->objects, key, strlen(key));

    return r < 0 ? r : enter_directories_of(walk, key);
}

static int add_version(struct store_walk *walk, const struct store_listing_entry *entry)
{
    char name[STORE_HEADER_VALUE_BYTES + STORE_KEY_BYTES];
    const int r = add_object(walk, entry->key);

    if (r == -ENOMEM)
        return r;
    snprintf(name, sizeof(name), "%s %s", entry->version_id, entry->key);
    return store_key_set_add(&walk->versions, name, strlen(name));
}

static int visit_object(const struct page_reader *reader, struct store_listing_entry *entry)
{
    struct store_walk *walk = reader->page->walk;
    const bool reports_versions = walk->request->verb == STORE_LIST_VERSIONS;

    if (!reports_versions && !entry->is_latest_version)
        return 0;
    const int r = reports_versions ? add_version(walk, entry) : add_object(walk, entry->key);
    if (r < 0)
        return r == -EEXIST ? 0 : fail_no_memory(walk->store);
    if (reports_versions)
        return report_entry(reader, entry);
    entry->version_id[0] = '\0';
    return entry->is_delete_marker ? 0 : report_entry(reader, entry);
}

static int visit_subdirectory(struct store_walk *walk, const char *directory)
{
    char main_key[STORE_KEY_BYTES];

    if (store_key_get_main_object(directory, main_key))
        return store_key_set_has(&walk->objects, main_key)
                   ? 0
                   : queue_page(walk, PAGE_RECURSIVE, directory, start);
    if (store_key_set_has(&walk->split_directories, directory))
        return 0;
    const bool is_entered = store_key_set_has(&walk->entered_directories, directory);
    return queue_page(walk, is_entered ? PAGE_LEVEL : PAGE_RECURSIVE, directory, start);
}

/* Returns the length of the key's part up to a subdirectory's slash, or 0 if it is in none. */
static size_t get_subdirectory_length(const char *directory, const char *key)
{
    const char *slash = strchr(key + strlen(directory), '/');

    return slash ? (size_t)(slash + 1 - key) : 0;
}

static int visit_entry(void *owner, struct store_listing_entry *entry)
{
    struct page_reader *reader = owner;
    struct store_walk *walk = reader->page->walk;

    if (!store_page_strip_prefix(walk->store, entry, reader->directory))
        return -EBADMSG;
    if (strcmp(entry->key, reader->last_key) > 0)
        snprintf(reader->last_key, sizeof(reader->last_key), "%s", entry->key);
    const bool is_subdirectory = reader->page->kind == PAGE_LEVEL &&
                                 get_subdirectory_length(reader->directory, entry->key) > 0;
    reader->has_objects |= !is_subdirectory;
    if (walk->request->verb == STORE_LIST_ONE_LEVEL)
        return report_entry(reader, entry);
    return is_subdirectory ? visit_subdirectory(walk, entry->key) : visit_object(reader, entry);
}

/* The pages that follow a page. */

/*
 * Continues behind the subdirectory that has the key, and in the same way inside that subdirectory.
 * A page that began inside it would make the drives read its siblings again.
 */
static int split_listing(struct store_walk *walk, const char *directory, struct position after)
{
    char parent[STORE_KEY_BYTES], behind[STORE_KEY_BYTES];
    size_t length;
    int r = 0;

    snprintf(parent, sizeof(parent), "%s", directory);
    while (r == 0 && (length = get_subdirectory_length(parent, after.key)) > 0) {
        if (store_key_set_add(&walk->split_directories, after.key, length) == -ENOMEM)
            return fail_no_memory(walk->store);
        snprintf(behind, sizeof(behind), "%.*s%c", (int)length - 1, after.key, '/' + 1);
        r = queue_page(walk, PAGE_RECURSIVE, parent, (struct position){behind, ""});
        snprintf(parent, sizeof(parent), "%.*s", (int)length, after.key);
    }
    return r < 0 ? r : queue_page(walk, PAGE_RECURSIVE, parent, after);
}

static int continue_listing(const struct page_reader *reader, const char *version_id)
{
    const struct page *page = reader->page;
    const struct position end = {reader->last_key, version_id};

    if (strcmp(end.key, page->after.key) == 0 && strcmp(version_id, page->after.version_id) == 0)
        return -EBADMSG;
    return page->kind == PAGE_LEVEL ? queue_page(page->walk, PAGE_LEVEL, reader->directory, end)
                                    : split_listing(page->walk, reader->directory, end);
}

static int queue_following_pages(const struct page_reader *reader,
                                 const struct store_page_cursor *next_cursor)
{
    const struct page *page = reader->page;
    const bool needs_old_versions = page->walk->request->verb != STORE_LIST_RECURSIVE;
    char main_key[STORE_KEY_BYTES];

    if (next_cursor->token[0] != '\0')
        return continue_listing(reader, needs_old_versions ? next_cursor->version_id : "");
    /* A level's own objects do count against the drives' limit. */
    if (page->kind == PAGE_LEVEL)
        return reader->has_objects ? continue_listing(reader, "") : 0;
    return store_key_get_main_object(reader->directory, main_key)
               ? 0
               : queue_page(page->walk, PAGE_LEVEL, reader->directory, start);
}

/* Beginning and ending. */

static void free_walk(struct store_walk **walks, struct store_walk *walk)
{
    while (*walks != walk)
        walks = &(*walks)->next;
    *walks = walk->next;
    store_key_set_fini(&walk->objects);
    store_key_set_fini(&walk->versions);
    store_key_set_fini(&walk->entered_directories);
    store_key_set_fini(&walk->split_directories);
    arena_free(walk->arena);
    free(walk->request);
    free(walk);
}

void store_walk_free_all(struct store_walk **walks)
{
    while (*walks)
        free_walk(walks, *walks);
}

int store_walk_begin(struct store_walk **walks, struct store *store, struct store_request *request)
{
    struct store_walk *walk = malloc(sizeof(*walk));

    if (!walk) {
        free(request);
        return fail_no_memory(store);
    }
    /* Without the delete markers, the directory of each deleted object would cost a request. */
    *walk = (struct store_walk){.next = *walks,
                                .store = store,
                                .request = request,
                                .lists_versions = store->must_list_versions,
                                .arena = arena_new()};
    *walks = walk;
    if (!walk->arena)
        return fail_no_memory(store);
    return queue_page(walk, request->verb == STORE_LIST_ONE_LEVEL ? PAGE_LEVEL : PAGE_RECURSIVE,
                      request->key, start);
}

void store_walk_select_page(const struct store_request *request,
                            struct store_http_request *http_request,
                            struct store_page_cursor *ret_cursor)
{
    const struct page *page = request->context;

    snprintf(ret_cursor->token, sizeof(ret_cursor->token), "%s%s",
             page->after.key[0] != '\0' ? page->walk->store->prefix : "", page->after.key);
    snprintf(ret_cursor->version_id, sizeof(ret_cursor->version_id), "%s", page->after.version_id);
    ret_cursor->is_key = true;
    http_request->cursor = ret_cursor;
    http_request->is_non_recursive = page->kind == PAGE_LEVEL;
    http_request->listing_kind =
        page->walk->lists_versions ? STORE_HTTP_LIST_VERSIONS : STORE_HTTP_LIST_OBJECTS;
}

int store_walk_handle_page(struct store_walk **walks, const struct store_request *request,
                           const struct store_http_response *response,
                           const struct store_handlers *handlers)
{
    const struct page *page = request->context;
    struct store_walk *walk = page->walk;
    const struct store_listing_page text = {response->body, response->body_bytes,
                                            walk->lists_versions};
    struct page_reader reader = {.page = page, .directory = request->key, .handlers = handlers};
    struct store_page_cursor next_cursor;

    snprintf(reader.last_key, sizeof(reader.last_key), "%s", page->after.key);
    int r = store_page_parse(&text, visit_entry, &reader, &next_cursor);
    if (r == 0)
        r = queue_following_pages(&reader, &next_cursor);
    if (r < 0)
        return r == -EBADMSG ? store_page_fail_incomplete(walk->store, request->key) : r;
    if (--walk->open_page_count > 0)
        return 0;
    if (!walk->has_entries)
        r = store_handle_empty_listing(walk->store, handlers, walk->request);
    free_walk(walks, walk);
    return r;
}
