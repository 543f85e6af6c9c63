/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests which keys of a removal a concurrent push gets back. Each test begins with a removal of the
 * image `old` from the repository `app`.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/arena.h"
#include "supervisord/tools/gc/removal/revival.h"

enum { WITNESS_ROUND, LINK_ROUND };

struct image {
    struct gc_blob *manifest, *layer;
    struct gc_link_file *layer_link, *revision, *history, *current;
    struct gc_tag *tag;
};

static struct arena *arena;
static struct gc_repository app, other;
static const struct gc_blob_graph graph = {.repositories = &app};
static struct gc_entry *entries;
static struct image old;
static int64_t clock_ns;

static void *allocate(size_t size_bytes)
{
    void *memory = arena_allocate(arena, 1, size_bytes);

    assert_non_null(memory);
    return memory;
}

static void write_data(struct gc_blob *blob)
{
    blob->has_stored_data = true;
    blob->data_written_ns = ++clock_ns;
}

static void write_link(struct gc_link_file *link)
{
    link->written_ns = ++clock_ns;
    link->fingerprint = (uint64_t)clock_ns;
}

static struct gc_blob *add_blob(void)
{
    struct gc_blob *blob = allocate(sizeof(*blob) + 1);

    write_data(blob);
    return blob;
}

static struct gc_blob *add_manifest(enum store_reference_kind kind, struct gc_blob *target)
{
    struct gc_blob *manifest = add_blob();

    manifest->is_manifest = true;
    manifest->content_state = GC_CONTENT_VALID_MANIFEST;
    manifest->references = allocate(sizeof(*manifest->references));
    *manifest->references = (struct gc_reference){.blob = target, .kind = kind};
    return manifest;
}

static void insert_link(struct gc_repository *repository, enum store_key_kind kind,
                        struct gc_link_file *link)
{
    link->kind = (uint8_t)kind;
    link->repository = repository;
    link->next_in_repository = repository->links;
    repository->links = link;
    write_link(link);
}

static struct gc_link_file *add_link(struct gc_repository *repository, enum store_key_kind kind,
                                     struct gc_blob *blob)
{
    struct gc_link_file *link = allocate(sizeof(*link));

    link->blob = blob;
    link->next = blob->links;
    blob->links = link;
    insert_link(repository, kind, link);
    return link;
}

static struct gc_link_file *add_history(struct gc_tag *tag, struct gc_blob *manifest)
{
    struct gc_tag_history_entry *history = allocate(sizeof(*history));

    history->link = add_link(&app, STORE_KEY_TAG_HISTORY_LINK, manifest);
    history->next = tag->history;
    tag->history = history;
    return history->link;
}

static struct image add_image(void)
{
    struct image image = {.layer = add_blob(), .tag = allocate(sizeof(struct gc_tag))};

    image.manifest = image.tag->target = add_manifest(STORE_REFERENCE_BLOB, image.layer);
    image.layer_link = add_link(&app, STORE_KEY_LAYER_LINK, image.layer);
    image.revision = add_link(&app, STORE_KEY_REVISION_LINK, image.manifest);
    image.history = add_history(image.tag, image.manifest);
    image.current = &image.tag->current_link;
    insert_link(&app, STORE_KEY_TAG_CURRENT_LINK, image.current);
    return image;
}

static void condemn(struct gc_entry model)
{
    model.next = entries;
    entries = allocate(sizeof(model));
    *entries = model;
    gc_revival_attach(entries);
}

static void condemn_data(struct gc_blob *blob, uint8_t round)
{
    condemn((struct gc_entry){.kind = STORE_KEY_BLOB_DATA,
                              .blob = blob,
                              .round = round,
                              .stamp = (uint64_t)blob->data_written_ns});
}

static void condemn_link(struct gc_link_file *link, struct gc_blob *blob, uint8_t round)
{
    condemn((struct gc_entry){.kind = link->kind,
                              .link = link,
                              .repository = link->repository,
                              .blob = blob,
                              .round = round,
                              .stamp = link->fingerprint});
}

static void condemn_app(uint64_t stamp)
{
    condemn((struct gc_entry){
        .kind = STORE_KEY_OTHER, .repository = &app, .round = GC_ENTRY_NO_ROUND, .stamp = stamp});
}

static void condemn_image(const struct image *image)
{
    condemn_data(image->manifest, WITNESS_ROUND);
    condemn_data(image->layer, GC_ENTRY_NO_ROUND);
    condemn_link(image->history, image->manifest, WITNESS_ROUND);
    condemn_link(image->current, image->manifest, LINK_ROUND);
    condemn_link(image->revision, image->manifest, LINK_ROUND);
    condemn_link(image->layer_link, image->layer, LINK_ROUND);
}

static void delete_up_to(uint8_t round)
{
    for (struct gc_entry *entry = entries; entry; entry = entry->next) {
        if (entry->round > round)
            continue;
        entry->state = GC_ENTRY_DELETED;
        if (entry->link)
            entry->link->fingerprint = 0;
        else
            entry->blob->has_stored_data = false;
    }
}

/* The keys of an image, as a set. */
enum {
    NOTHING = 0,
    LAYER = 1 << 0,
    LAYER_LINK = 1 << 1,
    MANIFEST = 1 << 2,
    REVISION = 1 << 3,
    HISTORY = 1 << 4,
    TAG = 1 << 5,
    UNTAGGED_IMAGE = LAYER | LAYER_LINK | MANIFEST | REVISION,
    EVERYTHING = UNTAGGED_IMAGE | HISTORY | TAG,
};

static unsigned select_keys(const struct image *image, bool (*is_selected)(const struct gc_entry *))
{
    gc_revival_update(&graph, entries);
    return (is_selected(image->layer->data_entry) ? LAYER : 0U) |
           (is_selected(image->layer_link->entry) ? LAYER_LINK : 0U) |
           (is_selected(image->manifest->data_entry) ? MANIFEST : 0U) |
           (is_selected(image->revision->entry) ? REVISION : 0U) |
           (is_selected(image->history->entry) ? HISTORY : 0U) |
           (is_selected(image->current->entry) ? TAG : 0U);
}

static bool is_revived(const struct gc_entry *entry)
{
    return entry->is_revived;
}

#define assert_revived(image, keys) assert_int_equal(select_keys(&(image), is_revived), keys)
#define assert_restored(image, keys)                                                               \
    assert_int_equal(select_keys(&(image), gc_revival_must_restore), keys)

static int set_up(void **state)
{
    (void)state;
    arena = arena_new();
    app = (struct gc_repository){.next = &other};
    other = (struct gc_repository){.next = NULL};
    entries = NULL;
    old = add_image();
    condemn_image(&old);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    arena_free(arena);
    return 0;
}

static void unrelated_push_revives_nothing(void **state)
{
    (void)state;
    add_image();
    assert_revived(old, NOTHING);
    delete_up_to(LINK_ROUND);
    assert_revived(old, NOTHING);
    assert_restored(old, NOTHING);
}

static void tag_that_is_pushed_before_any_deletion_needs_no_write(void **state)
{
    (void)state;
    write_link(old.current);
    assert_revived(old, EVERYTHING);
    assert_restored(old, NOTHING);
}

static void history_link_shows_a_push_whose_tag_was_deleted(void **state)
{
    (void)state;
    delete_up_to(LINK_ROUND);
    write_link(old.history);
    assert_restored(old, MANIFEST | LAYER_LINK | REVISION | TAG);
}

static void manifest_data_shows_a_push_whose_revision_link_was_deleted(void **state)
{
    (void)state;
    delete_up_to(LINK_ROUND);
    write_data(old.manifest);
    assert_revived(old, UNTAGGED_IMAGE);
    assert_restored(old, LAYER_LINK | REVISION);
}

static void deleted_key_that_returns_with_its_old_time_is_a_push(void **state)
{
    (void)state;
    delete_up_to(WITNESS_ROUND);
    old.manifest->has_stored_data = true;
    assert_revived(old, UNTAGGED_IMAGE);
}

static void history_link_is_never_restored(void **state)
{
    (void)state;
    delete_up_to(WITNESS_ROUND);
    write_link(old.current);
    assert_restored(old, MANIFEST);
}

static void key_in_doubt_is_written_although_it_is_listed(void **state)
{
    (void)state;
    old.layer_link->entry->state = GC_ENTRY_IN_DOUBT;
    assert_restored(old, NOTHING);
    write_link(old.revision);
    assert_restored(old, LAYER_LINK);
}

static void moved_tag_returns_without_its_old_image(void **state)
{
    const struct image next = add_image();

    (void)state;
    delete_up_to(LINK_ROUND);
    add_history(old.tag, next.manifest);
    assert_restored(old, TAG);
    assert_ptr_equal(gc_revival_get_last_push(old.current->entry), next.manifest);
}

static void last_push_is_the_newest_history_link_or_else_the_target(void **state)
{
    struct gc_link_file *first = add_history(old.tag, add_blob());
    const struct gc_link_file *second = add_history(old.tag, add_blob());

    (void)state;
    old.tag->target = first->blob;
    assert_ptr_equal(gc_revival_get_last_push(old.current->entry), second->blob);
    first->written_ns = second->written_ns;
    assert_ptr_equal(gc_revival_get_last_push(old.current->entry), first->blob);
    old.tag->target = second->blob;
    assert_ptr_equal(gc_revival_get_last_push(old.current->entry), second->blob);
}

static void tag_is_written_again_if_its_repair_has_replaced_a_push(void **state)
{
    (void)state;
    write_link(old.history);
    old.current->entry->written_target = old.manifest;
    assert_restored(old, NOTHING);
    add_history(old.tag, add_blob());
    assert_restored(old, TAG);
}

static void mount_keeps_only_the_data(void **state)
{
    (void)state;
    add_link(&other, STORE_KEY_LAYER_LINK, old.layer);
    assert_revived(old, LAYER);
}

static void new_image_keeps_the_layer_link_only_in_its_repository(void **state)
{
    struct gc_blob *manifest = add_manifest(STORE_REFERENCE_BLOB, old.layer);

    (void)state;
    add_link(&other, STORE_KEY_REVISION_LINK, manifest);
    assert_revived(old, LAYER);
    add_link(&app, STORE_KEY_REVISION_LINK, manifest);
    assert_revived(old, LAYER | LAYER_LINK);
}

static void new_index_gets_its_child_back(void **state)
{
    (void)state;
    delete_up_to(LINK_ROUND);
    add_link(&app, STORE_KEY_REVISION_LINK,
             add_manifest(STORE_REFERENCE_CHILD_MANIFEST, old.manifest));
    assert_restored(old, MANIFEST | LAYER_LINK | REVISION);
}

static void new_referrer_keeps_its_subject(void **state)
{
    struct gc_blob *referrer = add_manifest(STORE_REFERENCE_OCI_SUBJECT, old.manifest);

    (void)state;
    add_link(&app, STORE_KEY_REVISION_LINK, referrer);
    assert_revived(old, NOTHING);
    referrer->is_written_during_gc = true;
    assert_revived(old, UNTAGGED_IMAGE);
}

static void revived_referrer_keeps_its_subject(void **state)
{
    struct gc_blob *referrer = add_manifest(STORE_REFERENCE_OCI_SUBJECT, old.manifest);
    struct gc_blob *index = add_manifest(STORE_REFERENCE_CHILD_MANIFEST, referrer);

    (void)state;
    condemn_data(referrer, WITNESS_ROUND);
    condemn_link(add_link(&app, STORE_KEY_REVISION_LINK, referrer), referrer, LINK_ROUND);
    assert_revived(old, NOTHING);
    add_link(&app, STORE_KEY_REVISION_LINK, index);
    assert_revived(old, UNTAGGED_IMAGE);
}

static void only_a_new_signature_keeps_the_signed_image(void **state)
{
    const struct image signature = add_image();

    (void)state;
    signature.tag->signed_blob = old.manifest;
    assert_revived(old, NOTHING);
    signature.tag->is_written_during_gc = true;
    assert_revived(old, UNTAGGED_IMAGE);
}

static void revived_image_keeps_its_signature_and_its_referrer(void **state)
{
    const struct image signature = add_image();
    struct gc_blob *referrer = add_manifest(STORE_REFERENCE_OCI_SUBJECT, old.manifest);

    (void)state;
    signature.tag->signed_blob = old.manifest;
    condemn_image(&signature);
    condemn_data(referrer, WITNESS_ROUND);
    assert_revived(signature, NOTHING);
    assert_false(referrer->data_entry->is_revived);
    write_link(old.revision);
    assert_revived(signature, EVERYTHING);
    assert_true(referrer->data_entry->is_revived);
}

static void dangling_tag_stays_if_its_manifest_is_restored(void **state)
{
    (void)state;
    old.manifest->data_entry->round = GC_ENTRY_NO_ROUND;
    old.manifest->has_stored_data = false;
    old.manifest->content_state = GC_CONTENT_MISSING;
    assert_revived(old, NOTHING);
    old.manifest->has_stored_data = true;
    assert_revived(old, EVERYTHING);
}

static void any_push_keeps_a_repository_that_is_deleted_on_request(void **state)
{
    (void)state;
    condemn_app(GC_ENTRY_STAMP_REQUESTED);
    assert_revived(old, NOTHING);
    add_link(&app, STORE_KEY_LAYER_LINK, add_blob());
    assert_revived(old, EVERYTHING);
}

static void push_to_an_emptied_repository_keeps_only_links_to_live_layers(void **state)
{
    struct gc_link_file *shared = add_link(&app, STORE_KEY_LAYER_LINK, add_blob());

    (void)state;
    condemn_link(shared, shared->blob, LINK_ROUND);
    condemn_app(0);
    add_link(&app, STORE_KEY_LAYER_LINK, add_blob());
    assert_revived(old, NOTHING);
    assert_true(shared->entry->is_revived && app.entry->is_revived);
}

static void graph_forgets_only_what_was_deleted(void **state)
{
    const struct image pushed = add_image();
    struct gc_blob_totals deleted = {0};

    (void)state;
    condemn_image(&pushed);
    write_link(pushed.current);
    assert_revived(pushed, EVERYTHING);
    gc_revival_detach(entries);
    assert_false(app.is_watched || old.layer->is_condemned || old.revision->entry);
    gc_revival_forget_deleted(entries, &deleted);
    assert_int_equal(deleted.blobs, 1);
    assert_null(old.tag->target);
    assert_int_equal(old.revision->fingerprint, 0);
    assert_true(old.layer->has_stored_data && pushed.manifest->has_stored_data);
    assert_ptr_equal(pushed.tag->target, pushed.manifest);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(unrelated_push_revives_nothing),
        TEST(tag_that_is_pushed_before_any_deletion_needs_no_write),
        TEST(history_link_shows_a_push_whose_tag_was_deleted),
        TEST(manifest_data_shows_a_push_whose_revision_link_was_deleted),
        TEST(deleted_key_that_returns_with_its_old_time_is_a_push),
        TEST(history_link_is_never_restored),
        TEST(key_in_doubt_is_written_although_it_is_listed),
        TEST(moved_tag_returns_without_its_old_image),
        TEST(last_push_is_the_newest_history_link_or_else_the_target),
        TEST(tag_is_written_again_if_its_repair_has_replaced_a_push),
        TEST(mount_keeps_only_the_data),
        TEST(new_image_keeps_the_layer_link_only_in_its_repository),
        TEST(new_index_gets_its_child_back),
        TEST(new_referrer_keeps_its_subject),
        TEST(revived_referrer_keeps_its_subject),
        TEST(only_a_new_signature_keeps_the_signed_image),
        TEST(revived_image_keeps_its_signature_and_its_referrer),
        TEST(dangling_tag_stays_if_its_manifest_is_restored),
        TEST(any_push_keeps_a_repository_that_is_deleted_on_request),
        TEST(push_to_an_emptied_repository_keeps_only_links_to_live_layers),
        TEST(graph_forgets_only_what_was_deleted),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
