/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/undelete/undelete.h"

#include <assert.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

#include "base/macro.h"
#include "base/strbuf.h"
#include "supervisord/tools/gc/channel.h"
#include "supervisord/tools/gc/mark.h"
#include "supervisord/tools/gc/problem.h"
#include "supervisord/tools/gc/retention/keep_file.h"
#include "supervisord/tools/gc/retention/rules.h"
#include "supervisord/tools/gc/undelete/catalog.h"

/* The writes of a step start after those of the previous step have succeeded. */
enum step {
    STEP_DATA,
    STEP_LAYER_LINKS,
    STEP_REVISION_LINKS,
    STEP_TAG_HISTORY_LINKS,
    STEP_SIGNATURE_TAGS, /* A client that finds the tag of an image also finds its signature. */
    STEP_TAGS,
};

struct restoration {
    struct gc_run *gc_run;
    struct gc_catalog catalog;
    struct gc_journal plan; /* In memory only. The round of an entry is its step. */
    int64_t oldest_selected_ns;
};

__attribute__((format(printf, 2, 3))) static const char *format_key(char key[STORE_KEY_BYTES],
                                                                    const char *format, ...)
{
    struct strbuf text = strbuf_from_buffer(key, STORE_KEY_BYTES);
    va_list arguments;

    va_start(arguments, format);
    strbuf_vformat(&text, format, arguments);
    va_end(arguments);
    assert(!text.is_truncated); /* The catalog has only valid names. */
    return key;
}

static const char *format_link_key(const char *repository, const char *directory,
                                   const char *digest, char key[STORE_KEY_BYTES])
{
    const int length = (int)strcspn(digest, ":");

    return format_key(key, STORE_KEY_REPOSITORIES_DIR "%s/%s%.*s/%s/link", repository, directory,
                      length, digest, digest + length + 1);
}

/* Returns the key of the image's tag, or else of its revision link. */
static const char *format_image_key(const struct gc_catalog_image *image, char key[STORE_KEY_BYTES])
{
    if (image->tag[0] == '\0')
        return format_link_key(image->repository, STORE_KEY_REVISIONS_DIR, image->manifest->digest,
                               key);
    return format_key(key, STORE_KEY_REPOSITORIES_DIR "%s/" STORE_KEY_TAGS_DIR "%s/current/link",
                      image->repository, image->tag);
}

/* Sets `was_present` and `replaces_tag`. */
static void look_up_image(const struct gc_mark_state *mark, struct gc_catalog_image *image)
{
    char key[STORE_KEY_BYTES];
    const struct gc_link_file *link = gc_graph_find_link(mark, format_image_key(image, key));
    const bool exists = link && link->fingerprint != 0 && !gc_plan_is_leftover_link(link);

    image->replaces_tag =
        exists && image->tag[0] != '\0' && ((const struct gc_tag *)link)->target != image->manifest;
    image->was_present = exists && !image->replaces_tag && image->source != GC_CATALOG_BROKEN_INDEX;
}

static int send_image(struct gc_run *gc_run, const struct gc_catalog_image *image,
                      const char *reason)
{
    const int64_t recorded_ns = gc_plan_resolve_digest_alias(image->manifest)->last_recorded_ns;
    const int64_t keep_ns = gc_run->job->settings.keep_deleted_ns;
    struct gc_removal message = {
        .deleted_ns = image->source == GC_CATALOG_RETURNED ? 0 : image->deleted_ns,
        .kept_until_ns = recorded_ns > 0 ? MIN(recorded_ns, INT64_MAX - keep_ns) + keep_ns : 0,
        .is_by_gc = image->source <= GC_CATALOG_EXPIRED};

    GC_PROBLEM_FORMAT(message.repository, "%s", image->repository);
    GC_PROBLEM_FORMAT(message.tag, "%s", image->tag);
    GC_PROBLEM_FORMAT(message.digest, "%s", image->manifest->digest);
    GC_PROBLEM_FORMAT(message.reason, "%s", reason);
    return gc_channel_send(gc_run->socket, &gc_message_removal_layout, &message, gc_run->err);
}

static int list_images(const struct gc_catalog *catalog)
{
    int r = 0;

    for (size_t i = 0; i < catalog->count && r == 0; i++) {
        struct gc_catalog_image *image = catalog->images[i];

        look_up_image(&catalog->gc_run->mark, image);
        if (image->reason[0] != '\0' && !image->is_superseded && !image->was_present &&
            !gc_catalog_find_missing_blob(image->manifest))
            r = send_image(catalog->gc_run, image, image->reason);
    }
    return r;
}

/* Selecting the images. */

static bool matches_names(const struct gc_restore_target *target,
                          const struct gc_catalog_image *image)
{
    return (target->repository[0] == '\0' ||
            fnmatch(target->repository, image->repository, 0) == 0) &&
           (target->tag[0] == '\0' ||
            (image->tag[0] != '\0' && fnmatch(target->tag, image->tag, 0) == 0)) &&
           string_has_prefix(image->manifest->digest, target->digest);
}

static bool has_subject(const struct gc_blob *manifest)
{
    for (const struct gc_reference *ref = manifest->references; ref; ref = ref->next)
        if (ref->kind == STORE_REFERENCE_OCI_SUBJECT)
            return true;
    return false;
}

static bool is_requested(const struct gc_run *gc_run, const struct gc_catalog_image *image,
                         int64_t run_s)
{
    const struct gc_restore_target *target = &gc_run->job->restore;

    if (!matches_names(target, image))
        return false;
    if (run_s != 0)
        return image->source <= GC_CATALOG_EXPIRED && image->deleted_ns / NS_PER_S == run_s;
    if (target->digest[0] != '\0' || (target->tag[0] != '\0' && !strpbrk(target->tag, "*?[")))
        return true;
    if (image->source == GC_CATALOG_UNRECORDED && has_subject(image->manifest))
        return false;
    /* A repository does not get back the tags that were replaced, or deleted long ago. */
    return image->source < GC_CATALOG_OVERWRITTEN &&
           (image->source == GC_CATALOG_REMOVAL ||
            gc_run->start_ns - image->deleted_ns <= gc_run->job->settings.keep_deleted_ns);
}

static int64_t find_last_run_s(const struct gc_catalog *catalog)
{
    int64_t last_s = -1;

    for (size_t i = 0; i < catalog->count; i++)
        if (catalog->images[i]->source == GC_CATALOG_REMOVAL)
            last_s = MAX(last_s, catalog->images[i]->deleted_ns / NS_PER_S);
    return last_s;
}

/* Selects the newest requested image of each name. */
static int select_images(struct restoration *restoration)
{
    const struct gc_catalog *catalog = &restoration->catalog;
    const struct gc_restore_target *target = &restoration->gc_run->job->restore;
    const int64_t run_s =
        target->run_s == GC_MESSAGE_LAST_RUN ? find_last_run_s(catalog) : target->run_s;
    const struct gc_catalog_image *previous = NULL;

    restoration->oldest_selected_ns = INT64_MAX;
    for (size_t i = 0; i < catalog->count; i++) {
        struct gc_catalog_image *image = catalog->images[i];

        if (!is_requested(restoration->gc_run, image, run_s))
            continue;
        if (target->digest[0] != '\0' && target->tag[0] == '\0') {
            image->tag = "";
            image->reason = "requested by its digest";
        }
        if (previous && gc_catalog_have_same_name(previous, image))
            continue;
        previous = image;
        image->is_selected = true;
        restoration->oldest_selected_ns = MIN(restoration->oldest_selected_ns, image->deleted_ns);
    }
    if (previous)
        return 0;
    return err_set(restoration->gc_run->err, ENOENT,
                   "no deleted image matches; reghactl undelete lists what can be restored%s",
                   target->tag[0] != '\0' ? ", by its digest if no gc run has seen its tag" : "");
}

/* Planning the writes. */

static int plan_link(struct restoration *restoration, const char *key, struct gc_blob *target,
                     enum step step)
{
    struct gc_mark_state *mark = &restoration->gc_run->mark;
    const struct store_parsed_key parsed = store_key_parse(key);
    struct gc_link_file *link = step >= STEP_SIGNATURE_TAGS
                                    ? (struct gc_link_file *)gc_graph_add_tag(mark, key, &parsed)
                                    : gc_graph_add_link(mark, key, &parsed);

    if (!link)
        return gc_graph_fail_no_memory(mark);
    if (link->entry)
        return 0;
    const int r = gc_journal_append(mark, &restoration->plan,
                                    &(struct gc_entry){.key = link->key,
                                                       .digest = target->digest,
                                                       .text = target->digest,
                                                       .round = (uint8_t)step});
    link->entry = restoration->plan.last_entry;
    return r;
}

/* Existing links are written too, as in a push. That repairs them, and restarts gc.grace. */
static int plan_blob(struct restoration *restoration, const char *repository, struct gc_blob *blob,
                     enum step step)
{
    struct gc_blob *data = gc_plan_resolve_digest_alias(blob);
    const char *directory =
        step == STEP_LAYER_LINKS ? STORE_KEY_LAYERS_DIR : STORE_KEY_REVISIONS_DIR;
    char key[STORE_KEY_BYTES];

    if (data->recorded_content && !data->data_entry) {
        const int r =
            gc_journal_append_data(&restoration->gc_run->mark, &restoration->plan, data, STEP_DATA);
        if (r < 0)
            return r;
        data->data_entry = restoration->plan.last_entry;
        data->data_entry->text = data->recorded_content;
    }
    /* Like the registry, link a blob under the digest that the client used and under its own. */
    const int r = plan_link(restoration, format_link_key(repository, directory, data->digest, key),
                            data, step);
    return r < 0 || blob == data
               ? r
               : plan_link(restoration, format_link_key(repository, directory, blob->digest, key),
                           data, step);
}

static int plan_manifests(struct restoration *restoration, const struct gc_catalog_image *image)
{
    int r = 0;

    for (struct gc_blob *each = gc_catalog_list_manifests(image->manifest); each && r == 0;
         each = each->next_reachable) {
        r = plan_blob(restoration, image->repository, each, STEP_REVISION_LINKS);
        for (const struct gc_pull_dependency *part =
                 gc_plan_resolve_digest_alias(each)->dependencies;
             part && r == 0; part = part->next)
            if (!gc_catalog_is_child(part))
                r = plan_blob(restoration, image->repository, part->blob, STEP_LAYER_LINKS);
    }
    return r;
}

static int plan_tag(struct restoration *restoration, const struct gc_catalog_image *image)
{
    char directory[STORE_KEY_BYTES], key[STORE_KEY_BYTES], signed_digest[STORE_KEY_DIGEST_BYTES];
    const bool is_signature =
        store_key_parse_signature_tag(image->tag, strlen(image->tag), signed_digest);

    format_key(directory, STORE_KEY_TAGS_DIR "%s/index/", image->tag);
    format_link_key(image->repository, directory, image->manifest->digest, key);
    const int r = plan_link(restoration, key, image->manifest, STEP_TAG_HISTORY_LINKS);
    if (r < 0)
        return r;
    return plan_link(restoration, format_image_key(image, key), image->manifest,
                     is_signature ? STEP_SIGNATURE_TAGS : STEP_TAGS);
}

static int refuse_image(struct gc_run *gc_run, const struct gc_catalog_image *image,
                        const struct gc_blob *missing)
{
    struct gc_storage_problem problem = {.repository = ""};

    GC_PROBLEM_FORMAT(problem.repository, "%s", image->repository);
    GC_PROBLEM_FORMAT(problem.tag, "%s", image->tag);
    GC_PROBLEM_FORMAT(
        problem.description, "%s was not restored, because %s%s", image->manifest->digest,
        missing ? "the storage no longer has an intact " : "the tag points to another image",
        missing ? missing->digest : "");
    GC_PROBLEM_FORMAT(problem.remedy, "%s",
                      missing ? "push the image again, or restore it from a backup"
                              : "to replace the tag, repeat the command with --confirm");
    gc_run->report->finding_count++;
    return gc_channel_send_problem(gc_run, &problem);
}

static int plan_image(struct restoration *restoration, struct gc_catalog_image *image)
{
    struct gc_run *gc_run = restoration->gc_run;
    const struct gc_blob *missing = gc_catalog_find_missing_blob(image->manifest);

    look_up_image(&gc_run->mark, image);
    if (missing || (image->replaces_tag && !gc_run->job->is_confirmed))
        return image->reason[0] != '\0' ? refuse_image(gc_run, image, missing) : 0;
    image->is_planned = true;
    const int r = plan_manifests(restoration, image);
    return r < 0 || image->tag[0] == '\0' || image->was_present ? r : plan_tag(restoration, image);
}

static bool is_planned(const struct gc_mark_state *mark, const char *repository, const char *digest)
{
    char key[STORE_KEY_BYTES];
    const struct gc_link_file *link =
        gc_graph_find_link(mark, format_link_key(repository, STORE_KEY_REVISIONS_DIR, digest, key));

    return link && link->entry;
}

/* Returns true for a referrer or the last signature tag of a planned manifest. */
static bool is_attached_to_plan(const struct restoration *restoration, size_t i)
{
    const struct gc_mark_state *mark = &restoration->gc_run->mark;
    struct gc_catalog_image *const *images = restoration->catalog.images, *image = images[i];
    char signed_digest[STORE_KEY_DIGEST_BYTES];

    if (image->is_selected || (i > 0 && gc_catalog_have_same_name(images[i - 1], image)))
        return false;
    /* Nothing shows whether such a referrer was withdrawn on purpose. */
    if (image->source == GC_CATALOG_UNRECORDED || image->source == GC_CATALOG_UNCERTAIN)
        return false;
    for (const struct gc_reference *ref = image->manifest->references; ref && image->tag[0] == '\0';
         ref = ref->next)
        if (ref->kind == STORE_REFERENCE_OCI_SUBJECT &&
            is_planned(mark, image->repository, ref->blob->digest))
            return true;
    /* A signature that a client deleted before the image was withdrawn on purpose. */
    if (!store_key_parse_signature_tag(image->tag, strlen(image->tag), signed_digest) ||
        (image->source > GC_CATALOG_EXPIRED && image->deleted_ns < restoration->oldest_selected_ns))
        return false;
    look_up_image(mark, image);
    return !image->replaces_tag && !image->was_present &&
           is_planned(mark, image->repository, signed_digest);
}

static int plan_images(struct restoration *restoration)
{
    const struct gc_catalog *catalog = &restoration->catalog;
    int r = 0;

    for (size_t i = 0; i < catalog->count && r == 0; i++)
        r = catalog->images[i]->is_selected ? plan_image(restoration, catalog->images[i]) : 0;
    for (bool has_grown = true; has_grown && r == 0;) {
        has_grown = false;
        for (size_t i = 0; i < catalog->count && r == 0; i++) {
            if (!is_attached_to_plan(restoration, i))
                continue;
            has_grown = catalog->images[i]->is_selected = true;
            r = plan_image(restoration, catalog->images[i]);
        }
    }
    return r;
}

/* Writing and reporting. */

/* Fails if a client has pushed one of the planned tags since the scan. */
static int check_tags_are_unchanged(struct restoration *restoration)
{
    struct gc_mark_state *mark = &restoration->gc_run->mark;
    int r = 0;

    for (const struct gc_tag *tag = mark->graph.tags; tag && r == 0; tag = tag->next) {
        if (!tag->current_link.entry)
            continue;
        tag->current_link.entry->stamp = tag->current_link.fingerprint;
        r = gc_mark_queue_tag_listing(mark, tag);
    }
    if (r == 0)
        r = gc_mark_run_listings(mark);
    for (const struct gc_tag *tag = mark->graph.tags; tag && r == 0; tag = tag->next)
        if (tag->current_link.entry &&
            tag->current_link.entry->stamp != tag->current_link.fingerprint)
            r = err_set(mark->store->err, EAGAIN,
                        "a client has just written %s, so no tag was restored; repeat the command",
                        tag->current_link.key);
    return r;
}

static int write_plan(struct restoration *restoration)
{
    struct store *store = restoration->gc_run->store;
    int r = 0;

    restoration->gc_run->report->phase = GC_PHASE_SWEEPING;
    for (unsigned step = STEP_DATA; step <= STEP_TAGS && r == 0; step++) {
        if (step == STEP_TAG_HISTORY_LINKS)
            r = check_tags_are_unchanged(restoration);
        for (const struct gc_entry *each = restoration->plan.entries; each && r == 0;
             each = each->next)
            r = each->round == step ? store_enqueue_write(store, each->key, each->text) : 0;
        if (r == 0)
            r = store_run_requests(store, NULL);
    }
    return r;
}

static bool is_restored_tag(const struct gc_catalog_image *image)
{
    return image->is_planned && !image->was_present && image->tag[0] != '\0' && image->entry;
}

/* Gives the restored tags their former time of push, and evaluates the retention rules on that. */
static int update_record(const struct gc_catalog *catalog)
{
    struct gc_run *gc_run = catalog->gc_run;
    const struct settings_gc *settings = &gc_run->job->settings;
    int64_t now_ns;
    const int r = gc_run->store->driver->read_clock(gc_run->store, &now_ns);

    if (r < 0)
        return r;
    for (size_t i = 0; i < catalog->count; i++)
        if (is_restored_tag(catalog->images[i]))
            gc_tag_record_mark_restored(&catalog->record, catalog->images[i]->entry, now_ns);
    /* Without the list, a warning about retention is at worst unnecessary. */
    if (settings->keep_file[0] != '\0')
        (void)gc_keep_file_load(&gc_run->mark, settings->keep_file);
    return gc_rules_evaluate(&catalog->record, settings);
}

static int report_image(struct gc_run *gc_run, const struct gc_catalog_image *image)
{
    const uint8_t verdict =
        image->entry && image->tag[0] != '\0' ? image->entry->verdict : GC_VERDICT_NO_RULE;
    char text[sizeof(((struct gc_removal *)0)->reason)] = "";
    struct strbuf notes = strbuf_from_buffer(text, sizeof(text));

    if (image->was_present || image->replaces_tag)
        strbuf_add(&notes, image->was_present ? "it already existed" : "it replaces another image");
    if (verdict == GC_VERDICT_EXPIRED || verdict == GC_VERDICT_KEPT_IF_NEW)
        strbuf_add_item(&notes, "; ", "a retention rule would remove the tag again");
    return send_image(gc_run, image, text);
}

int gc_undelete_run(struct gc_run *gc_run)
{
    struct restoration restoration = {.gc_run = gc_run, .catalog.gc_run = gc_run};
    const struct gc_catalog *catalog = &restoration.catalog;
    const struct gc_job *job = gc_run->job;
    int r = gc_catalog_load(&restoration.catalog);

    if (r == 0 && gc_message_only_lists(job))
        return list_images(catalog);
    if (r == 0)
        r = select_images(&restoration);
    if (r == 0)
        r = plan_images(&restoration);
    if (r == 0 && !job->dry_run)
        r = write_plan(&restoration);
    if (r == 0)
        r = update_record(catalog);
    for (size_t i = 0; i < catalog->count && r == 0; i++)
        if (catalog->images[i]->is_planned && catalog->images[i]->reason[0] != '\0')
            r = report_image(gc_run, catalog->images[i]);
    return r < 0 || job->dry_run
               ? r
               : gc_tag_record_save(&catalog->record, job->settings.keep_deleted_ns);
}
