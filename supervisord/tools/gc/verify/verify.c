/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/verify/verify.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/macro.h"
#include "supervisord/tools/gc/broken.h"
#include "supervisord/tools/gc/mark.h"
#include "supervisord/tools/gc/problem.h"
#include "supervisord/tools/gc/verify/checksum.h"

/* Time for the registry to finish a request that changes several files, before the second look. */
#define RECHECK_DELAY_NS NS_PER_S
#define LINK_KEY_BYTES   (STORE_KEY_BYTES + STORE_KEY_DIGEST_BYTES + 32)

#define REMEDY_PUSH        "push the image again"
#define REMEDY_REPAIR      "run reghactl verify --repair, then push the image again"
#define REMEDY_DEEP_REPAIR "run reghactl verify --deep --repair, then push the image again"
#define REMEDY_REMOVE                                                                              \
    "if all storage nodes are up and the error stays, run reghactl verify --repair --remove-unreadable, then push the image again"
#define REMEDY_REBUILD GC_PROBLEM_REMEDY_DELETE_IMAGE ", then rebuild the image"
#define REMEDY_READ    "check the storage, and run reghactl verify --deep again"

enum defect {
    DEFECT_NONE,
    DEFECT_TAG_LINK,
    DEFECT_UNREADABLE_TAG_LINK,
    DEFECT_MISSING_DATA,
    DEFECT_CORRUPT_DATA,
    DEFECT_UNREADABLE_DATA,
    DEFECT_WRONG_SIZE,
    DEFECT_INVALID_MANIFEST,
    DEFECT_MISSING_LINK,
    DEFECT_DAMAGED_LINK,
    DEFECT_UNREADABLE_LINK,
};

static const struct {
    const char *text, *remedy;
} defect_texts[] = {
    [DEFECT_TAG_LINK] = {"the tag's link file is missing or contains no digest", REMEDY_PUSH},
    [DEFECT_UNREADABLE_TAG_LINK] = {"the tag's link file cannot be read", REMEDY_PUSH},
    [DEFECT_MISSING_DATA] = {"is missing", REMEDY_REPAIR},
    [DEFECT_CORRUPT_DATA] = {"does not match its digest", REMEDY_DEEP_REPAIR},
    [DEFECT_UNREADABLE_DATA] = {"cannot be read", REMEDY_REMOVE},
    [DEFECT_WRONG_SIZE] = {"differs in size from what the manifest declares", REMEDY_REBUILD},
    [DEFECT_INVALID_MANIFEST] = {"is not a valid manifest", REMEDY_REBUILD},
    [DEFECT_MISSING_LINK] = {"is not linked in this repository", REMEDY_REPAIR},
    [DEFECT_DAMAGED_LINK] = {"has a damaged link file in this repository", REMEDY_DEEP_REPAIR},
    [DEFECT_UNREADABLE_LINK] = {"has a link that cannot be read", REMEDY_REMOVE},
};

struct finding {
    enum defect defect;
    /* A tag's current link, or an untagged manifest's revision link; NULL for an unused blob. */
    const struct gc_link_file *image;
    const struct gc_pull_dependency *dependency;   /* NULL for a defect of the tag's link. */
    const struct store_read_failure *read_failure; /* NULL if there is none or it is unknown. */
};

typedef int finding_callback(struct gc_run *gc_run, const struct finding *finding);

static void format_link_key(const struct gc_link_file *image, const struct gc_blob *blob,
                            const char *directory, char ret_key[LINK_KEY_BYTES])
{
    const int algorithm_length = (int)strcspn(blob->digest, ":");

    snprintf(ret_key, LINK_KEY_BYTES, "%s%s%.*s/%s/link", image->repository->prefix, directory,
             algorithm_length, blob->digest, blob->digest + algorithm_length + 1);
}

/* Returns the i-th directory through whose link the registry serves the dependency, or NULL. */
static const char *get_link_directory(const struct gc_run *gc_run,
                                      const struct gc_pull_dependency *dependency, size_t i)
{
    if (dependency->kind == STORE_DESCRIPTOR_BLOB)
        return i == 0 ? STORE_KEY_LAYERS_DIR : NULL;
    if (i == 0)
        return STORE_KEY_REVISIONS_DIR;
    return i == 1 && (dependency->kind != STORE_DESCRIPTOR_MANIFEST ||
                      gc_run->config->may_serve_layer_as_manifest)
               ? STORE_KEY_LAYERS_DIR
               : NULL;
}

/* Checks the link of `blob` in the finding's repository, and sets the finding's `read_failure`. */
static enum defect check_link(const struct gc_run *gc_run, struct finding *finding,
                              const struct gc_blob *blob)
{
    char key[LINK_KEY_BYTES];

    for (size_t i = 0; get_link_directory(gc_run, finding->dependency, i); i++) {
        format_link_key(finding->image, blob, get_link_directory(gc_run, finding->dependency, i),
                        key);
        const struct gc_link_file *link = gc_graph_find_link(&gc_run->mark, key);
        if (!link || link->fingerprint == 0)
            continue;
        finding->read_failure = link->read_failure;
        if (link->read_failure)
            return DEFECT_UNREADABLE_LINK;
        return link->is_damaged ? DEFECT_DAMAGED_LINK : DEFECT_NONE;
    }
    return DEFECT_MISSING_LINK;
}

static enum defect check_stored_data(const struct gc_blob *blob)
{
    if (blob->checksum_state == GC_CHECKSUM_WRONG)
        return DEFECT_CORRUPT_DATA;
    if (gc_checksum_is_unreadable(blob) || blob->content_state == GC_CONTENT_UNREADABLE ||
        blob->content_state == GC_CONTENT_DIGEST_MISMATCH)
        return DEFECT_UNREADABLE_DATA;
    return DEFECT_NONE;
}

static enum defect check_data(const struct gc_pull_dependency *dependency)
{
    const struct gc_blob *blob = gc_plan_resolve_digest_alias(dependency->blob);
    const bool is_manifest = dependency->kind == STORE_DESCRIPTOR_MANIFEST;

    if (blob->has_stored_data && check_stored_data(blob) != DEFECT_NONE)
        return check_stored_data(blob);
    if (!blob->has_stored_data || (is_manifest && blob->content_state == GC_CONTENT_MISSING))
        return DEFECT_MISSING_DATA;
    if (is_manifest)
        return blob->content_state == GC_CONTENT_VALID_MANIFEST ? DEFECT_NONE
                                                                : DEFECT_INVALID_MANIFEST;
    return dependency->size_bytes != 0 && dependency->size_bytes != blob->size_bytes
               ? DEFECT_WRONG_SIZE
               : DEFECT_NONE;
}

static int check_dependency(struct gc_run *gc_run, const struct gc_link_file *image,
                            const struct gc_pull_dependency *dependency, finding_callback *callback)
{
    const struct gc_blob *blob = gc_plan_resolve_digest_alias(dependency->blob);
    struct finding finding = {check_data(dependency), image, dependency, NULL};

    if (finding.defect == DEFECT_UNREADABLE_DATA)
        finding.read_failure = blob->read_failure;
    /* An alias has no data of its own, and only its link names the blob. */
    if (finding.defect == DEFECT_MISSING_DATA && !store_key_is_sha256(blob->digest) &&
        check_link(gc_run, &finding, blob) == DEFECT_UNREADABLE_LINK)
        finding.defect = DEFECT_UNREADABLE_LINK;
    if (finding.defect == DEFECT_NONE)
        finding.defect = check_link(gc_run, &finding, dependency->blob);
    /* The registry serves an alias only if the repository also links the blob's sha256 digest. */
    if (finding.defect == DEFECT_NONE && dependency->blob->alias_target)
        finding.defect = check_link(gc_run, &finding, blob);
    return finding.defect == DEFECT_NONE ? 0 : callback(gc_run, &finding);
}

/* Returns a list, linked by `next_reachable`, of `root` and the index entries below it. */
static struct gc_blob *list_pulled_manifests(struct gc_blob *root)
{
    struct gc_blob_walk walk = gc_plan_begin_walk(root);

    for (const struct gc_blob *manifest = root; manifest; manifest = manifest->next_reachable)
        for (const struct gc_pull_dependency *entry = manifest->dependencies; entry;
             entry = entry->next)
            if (entry->kind != STORE_DESCRIPTOR_BLOB)
                gc_plan_visit(&walk, gc_plan_resolve_digest_alias(entry->blob));
    return gc_plan_end_walk(&walk);
}

/* The registry lists a tag as long as any of its links exists. A leftover counts as deleted. */
static bool tag_exists(const struct gc_tag *tag)
{
    if (tag->is_leftover)
        return false;
    for (const struct gc_tag_history_entry *entry = tag->history; entry; entry = entry->next)
        if (entry->link->fingerprint != 0)
            return true;
    return tag->current_link.fingerprint != 0;
}

/* Calls `callback` for each defect that a pull of `root` would meet. */
static int check_image(struct gc_run *gc_run, const struct gc_link_file *image,
                       struct gc_blob *root, finding_callback *callback)
{
    int r = check_dependency(
        gc_run, image,
        &(struct gc_pull_dependency){.blob = root, .kind = STORE_DESCRIPTOR_MANIFEST}, callback);

    for (const struct gc_blob *manifest = list_pulled_manifests(gc_plan_resolve_digest_alias(root));
         manifest; manifest = manifest->next_reachable)
        for (const struct gc_pull_dependency *entry = manifest->dependencies; entry && r == 0;
             entry = entry->next)
            r = check_dependency(gc_run, image, entry, callback);
    return r;
}

/* A push writes the link in the tag's history before the current one. */
static bool is_being_created(const struct gc_tag *tag)
{
    if (tag->current_link.fingerprint != 0)
        return false;
    for (const struct gc_tag_history_entry *entry = tag->history; entry; entry = entry->next)
        if (entry->link->blob->is_written_during_gc)
            return true;
    return false;
}

static int check_tag(struct gc_run *gc_run, const struct gc_tag *tag, finding_callback *callback)
{
    const struct gc_link_file *link = &tag->current_link;

    if (!tag_exists(tag) || tag->is_written_during_gc || is_being_created(tag))
        return 0;
    if (link->fingerprint != 0 && link->read_failure)
        return callback(
            gc_run, &(struct finding){DEFECT_UNREADABLE_TAG_LINK, link, NULL, link->read_failure});
    if (!tag->target || link->fingerprint == 0)
        return callback(gc_run, &(struct finding){.defect = DEFECT_TAG_LINK, .image = link});
    return check_image(gc_run, link, tag->target, callback);
}

/* A manifest that was pushed under another digest also has a link under its sha256 digest. */
static bool is_settled_revision(const struct gc_link_file *link)
{
    return gc_plan_is_revision_link(link) && !link->blob->is_written_during_gc &&
           store_key_is_sha256(store_key_parse(link->key).digest);
}

static bool is_untagged_image(const struct gc_link_file *link)
{
    return !link->has_parent && is_settled_revision(link);
}

static int check_all_images(struct gc_run *gc_run, finding_callback *callback)
{
    int r = 0;

    for (const struct gc_tag *tag = gc_run->mark.graph.tags; tag && r == 0; tag = tag->next)
        r = check_tag(gc_run, tag, callback);
    for (struct gc_blob *blob = gc_run->mark.graph.blobs; blob; blob = blob->next)
        for (const struct gc_link_file *link = blob->links; link && r == 0; link = link->next)
            r = is_untagged_image(link) ? check_image(gc_run, link, blob, callback) : 0;
    return r;
}

static int queue_second_look(struct gc_run *gc_run, const struct finding *finding)
{
    const struct gc_pull_dependency *dependency = finding->dependency;
    char key[LINK_KEY_BYTES];
    int r = 0;

    if (!dependency)
        return 0;
    struct gc_blob *blob = gc_plan_resolve_digest_alias(dependency->blob);
    if (!gc_checksum_is_unreadable(blob) &&
        (blob->content_state == GC_CONTENT_MISSING || blob->content_state == GC_CONTENT_UNREADABLE))
        blob->content_state = GC_CONTENT_UNREAD;
    if (!blob->has_stored_data)
        r = gc_mark_queue_blob_listing(&gc_run->mark, blob);
    for (size_t i = 0; r == 0 && get_link_directory(gc_run, dependency, i); i++) {
        format_link_key(finding->image, dependency->blob, get_link_directory(gc_run, dependency, i),
                        key);
        r = gc_mark_queue_link_listing(&gc_run->mark, key);
        format_link_key(finding->image, blob, get_link_directory(gc_run, dependency, i), key);
        if (r == 0 && blob != dependency->blob)
            r = gc_mark_queue_link_listing(&gc_run->mark, key);
    }
    return r;
}

/* A blob with an unexpected size is read even without --deep, because the manifest may be wrong. */
static int request_checksum_if_size_differs(struct gc_run *gc_run, const struct finding *finding)
{
    (void)gc_run;
    if (finding->defect == DEFECT_WRONG_SIZE)
        gc_plan_resolve_digest_alias(finding->dependency->blob)->checksum_state =
            GC_CHECKSUM_REQUESTED;
    return 0;
}

static int read_blobs(struct gc_run *gc_run)
{
    int r = check_all_images(gc_run, request_checksum_if_size_differs);

    for (struct gc_blob *blob = gc_run->mark.graph.blobs; blob; blob = blob->next) {
        const bool is_suspect =
            blob->content_state == GC_CONTENT_DIGEST_MISMATCH ||
            blob->content_state == GC_CONTENT_UNREADABLE ||
            blob->content_state == GC_CONTENT_MISSING ||
            (blob->is_child_manifest && blob->content_state == GC_CONTENT_NOT_JSON &&
             blob->size_bytes <= STORE_CHUNK_BYTES);

        if (blob->has_stored_data && blob->content_state != GC_CONTENT_VALID_MANIFEST &&
            (gc_run->job->is_deep || is_suspect))
            blob->checksum_state = GC_CHECKSUM_REQUESTED;
    }
    if (r == 0)
        r = gc_checksum_read_blobs(gc_run);
    /* If the second read of a manifest is correct, the first one was at fault. */
    for (struct gc_blob *blob = gc_run->mark.graph.blobs; blob; blob = blob->next)
        if ((blob->content_state == GC_CONTENT_DIGEST_MISMATCH &&
             blob->checksum_state != GC_CHECKSUM_WRONG) ||
            (blob->content_state == GC_CONTENT_UNREADABLE &&
             blob->checksum_state == GC_CHECKSUM_CORRECT))
            blob->content_state = GC_CONTENT_UNREAD;
    return r;
}

/* Reads all links, or only those that seem damaged. */
static int read_links(struct gc_run *gc_run, bool should_read_all)
{
    int r = 0;

    for (const struct gc_blob *blob = gc_run->mark.graph.blobs; blob; blob = blob->next)
        for (struct gc_link_file *link = blob->links; link && r == 0; link = link->next)
            r = should_read_all || link->has_unexpected_size || link->is_damaged ||
                        link->read_failure
                    ? gc_checksum_queue_link(gc_run->store, link)
                    : 0;
    return r < 0 ? r : gc_checksum_read_links(&gc_run->mark);
}

static int stop_at_finding(struct gc_run *gc_run, const struct finding *finding)
{
    (void)gc_run;
    (void)finding;
    return 1;
}

static void forget_link_if_unlisted(const struct gc_mark_state *mark, struct gc_link_file *link)
{
    if (link->last_seen_scan_number != mark->scan_number)
        link->fingerprint = 0;
}

/* Lists the damaged tags again, to find those that a client has deleted or pushed meanwhile. */
static int recheck_damaged_tags(struct gc_run *gc_run)
{
    struct gc_mark_state *mark = &gc_run->mark;
    struct gc_tag *damaged_tags = NULL;
    int r = 0;

    for (struct gc_tag *tag = mark->graph.tags; tag && r == 0; tag = tag->next) {
        if (check_tag(gc_run, tag, stop_at_finding) == 0)
            continue;
        tag->next_in_batch = damaged_tags;
        damaged_tags = tag;
        r = gc_mark_queue_tag_listing(mark, tag);
    }
    if (r == 0)
        r = gc_mark_run_listings(mark);
    for (struct gc_tag *tag = damaged_tags; tag && r == 0; tag = tag->next_in_batch) {
        forget_link_if_unlisted(mark, &tag->current_link);
        for (const struct gc_tag_history_entry *entry = tag->history; entry; entry = entry->next)
            forget_link_if_unlisted(mark, entry->link);
    }
    return r;
}

static int queue_listing_if_damaged(struct gc_run *gc_run, struct gc_link_file *link)
{
    link->is_rechecked =
        is_settled_revision(link) && check_image(gc_run, link, link->blob, stop_at_finding) != 0;
    return link->is_rechecked ? gc_mark_queue_link_listing(&gc_run->mark, link->key) : 0;
}

/* Lists the links of damaged manifests again, to find those that were deleted or pushed meanwhile. */
static int recheck_damaged_revisions(struct gc_run *gc_run)
{
    struct gc_mark_state *mark = &gc_run->mark;
    int r = 0;

    mark->scan_number++;
    for (const struct gc_blob *blob = mark->graph.blobs; blob; blob = blob->next)
        for (struct gc_link_file *link = blob->links; link && r == 0; link = link->next)
            r = queue_listing_if_damaged(gc_run, link);
    if (r == 0)
        r = gc_mark_run_listings(mark);
    for (const struct gc_blob *blob = mark->graph.blobs; blob && r == 0; blob = blob->next)
        for (struct gc_link_file *link = blob->links; link; link = link->next)
            if (link->is_rechecked)
                forget_link_if_unlisted(mark, link);
    return r;
}

static int look_up_damaged_objects(struct gc_run *gc_run)
{
    int r = check_all_images(gc_run, queue_second_look);

    if (r == 0)
        r = gc_mark_run_listings(&gc_run->mark);
    return r < 0 ? r : gc_mark_read_manifests(&gc_run->mark);
}

static int flag_for_repair(struct gc_run *gc_run, const struct finding *finding)
{
    (void)gc_run;
    if (finding->defect == DEFECT_MISSING_DATA || finding->defect == DEFECT_MISSING_LINK)
        gc_plan_resolve_digest_alias(finding->dependency->blob)->needs_repair = true;
    return 0;
}

static bool has_unreadable_blob(const struct gc_run *gc_run)
{
    for (const struct gc_blob *blob = gc_run->mark.graph.blobs; blob; blob = blob->next)
        if (gc_checksum_is_unreadable(blob))
            return true;
    return false;
}

/* Reads the unreadable blobs again. Those that still fail are listed, in case they were deleted. */
static int recheck_unreadable_blobs(struct gc_run *gc_run)
{
    for (struct gc_blob *blob = gc_run->mark.graph.blobs; blob; blob = blob->next)
        if (gc_checksum_is_unreadable(blob))
            blob->checksum_state = GC_CHECKSUM_REQUESTED;
    int r = gc_checksum_read_blobs(gc_run);
    for (struct gc_blob *blob = gc_run->mark.graph.blobs; blob && r == 0; blob = blob->next) {
        if (!gc_checksum_is_unreadable(blob))
            continue;
        blob->has_stored_data = false;
        r = gc_mark_queue_blob_listing(&gc_run->mark, blob);
    }
    return r < 0 ? r : gc_mark_run_listings(&gc_run->mark);
}

int gc_verify_find_damage(struct gc_run *gc_run)
{
    struct gc_mark_state *mark = &gc_run->mark;

    gc_plan_find_parents(&mark->graph);
    int r = read_blobs(gc_run);
    if (r == 0)
        r = read_links(gc_run, gc_run->job->is_deep);
    if (r == 0 && gc_run->store->has_read_error && !gc_run->store->has_read_object)
        return err_set(gc_run->err, EIO, "the storage fails every read: %s", gc_run->err->text);
    if (r < 0 || (check_all_images(gc_run, stop_at_finding) == 0 && !has_unreadable_blob(gc_run)))
        return r;
    mark->scan_number++;
    r = gc_lease_sleep(gc_run, RECHECK_DELAY_NS);
    if (r == 0)
        r = recheck_unreadable_blobs(gc_run);
    /* The first round can find an alias or a manifest that leads to more unlisted objects. */
    for (int round = 0; round < 2 && r == 0; round++)
        r = look_up_damaged_objects(gc_run);
    if (r == 0)
        r = read_links(gc_run, false);
    if (r == 0)
        r = recheck_damaged_revisions(gc_run);
    if (r == 0)
        r = recheck_damaged_tags(gc_run);
    gc_plan_find_parents(&mark->graph);
    return r < 0 ? r : check_all_images(gc_run, flag_for_repair);
}

static int send_finding(void *owner, const struct gc_storage_problem *problem)
{
    struct gc_run *gc_run = owner;

    gc_run->report->finding_count++;
    return gc_channel_send_problem(gc_run, problem);
}

static const char *get_remedy(const struct gc_run *gc_run, const struct finding *finding)
{
    const enum defect defect = finding->defect;

    if (defect == DEFECT_UNREADABLE_DATA && !finding->read_failure)
        return REMEDY_READ;
    if (finding->read_failure && finding->read_failure->kind == STORE_FAILURE_OTHER)
        return REMEDY_READ;
    /* After a repair, only the push is left to do. */
    if ((defect == DEFECT_MISSING_DATA || defect == DEFECT_MISSING_LINK) && !gc_run->job->dry_run &&
        !gc_plan_resolve_digest_alias(finding->dependency->blob)->needs_repair)
        return REMEDY_PUSH;
    return defect_texts[defect].remedy;
}

/* Names the image, and offers deletion instead of a push, because the image may be unwanted. */
static void describe_untagged_image(const struct gc_link_file *link,
                                    struct gc_storage_problem *problem)
{
    GC_PROBLEM_FORMAT(problem->description, "untagged image %s: %s", link->blob->digest,
                      problem->description);
    if (!strstr(problem->remedy, REMEDY_PUSH))
        return;
    /* The registry deletes only a manifest that it can serve. */
    if (link->blob->content_state == GC_CONTENT_VALID_MANIFEST && !link->is_damaged &&
        !link->read_failure)
        GC_PROBLEM_FORMAT(problem->remedy, "%s or " GC_PROBLEM_REMEDY_DELETE_IMAGE,
                          problem->remedy);
    else
        GC_PROBLEM_FORMAT(problem->remedy, "%s or delete the key %s from the storage",
                          problem->remedy, link->key);
}

static int report_finding(struct gc_run *gc_run, const struct finding *finding)
{
    const struct gc_pull_dependency *dependency = finding->dependency;
    char subject[STORE_KEY_DIGEST_BYTES + 16] = "";
    struct gc_storage_problem problem;

    if (dependency) {
        gc_plan_resolve_digest_alias(dependency->blob)->is_defect_reported = true;
        GC_PROBLEM_FORMAT(subject, "%s %s ",
                          dependency->kind == STORE_DESCRIPTOR_MANIFEST ? "manifest" : "blob",
                          dependency->blob->digest);
    }
    gc_problem_init_from_key(finding->image ? finding->image->key : "", &problem);
    GC_PROBLEM_FORMAT(problem.description, "%s%s%s%s", subject, defect_texts[finding->defect].text,
                      finding->read_failure ? ": " : "",
                      finding->read_failure ? finding->read_failure->reason : "");
    GC_PROBLEM_FORMAT(problem.remedy, "%s", get_remedy(gc_run, finding));
    if (finding->defect == DEFECT_MISSING_LINK && finding->image && dependency &&
        gc_broken_is_deleted_child(finding->image->repository, dependency->blob))
        GC_PROBLEM_FORMAT(problem.remedy, GC_MESSAGE_UNDELETE_REMEDY "%s@%s", problem.repository,
                          dependency->blob->digest);
    if (finding->image && finding->image->kind == STORE_KEY_REVISION_LINK)
        describe_untagged_image(finding->image, &problem);
    return send_finding(gc_run, &problem);
}

static int report_untagged_image(struct gc_run *gc_run, const struct gc_link_file *link)
{
    struct gc_report *report = gc_run->report;
    const uint64_t findings_before = report->finding_count;
    const int r = check_image(gc_run, link, link->blob, report_finding);

    report->untagged_manifests++;
    report->damaged_untagged_count += report->finding_count > findings_before;
    return r;
}

/* They are no damage, but only the operator knows whether clients have deleted these images. */
static int warn_of_leftover_tags(struct gc_run *gc_run)
{
    unsigned long long count = 0;

    for (const struct gc_tag *tag = gc_run->mark.graph.tags; tag; tag = tag->next)
        count += tag->is_leftover;
    if (count == 0)
        return 0;
    return gc_channel_send_warning(
        gc_run, "if clients have deleted these images, run reghactl gc; if not, reghactl undelete",
        "%llu of %llu tags count as deleted, because their manifests are not linked", count,
        count + gc_run->report->tag_count);
}

int gc_verify_report(struct gc_run *gc_run)
{
    struct gc_report *report = gc_run->report;
    int r = gc_problem_report_hidden_content(&gc_run->mark, send_finding, gc_run);

    for (const struct gc_tag *tag = gc_run->mark.graph.tags; tag && r >= 0; tag = tag->next) {
        const uint64_t findings_before = report->finding_count;

        r = check_tag(gc_run, tag, report_finding);
        report->tag_count += tag_exists(tag);
        report->damaged_tag_count += report->finding_count > findings_before;
    }
    if (r >= 0)
        r = warn_of_leftover_tags(gc_run);
    /* A repair may have removed tags. */
    gc_plan_find_parents(&gc_run->mark.graph);
    report->untagged_manifests = 0;
    for (const struct gc_blob *blob = gc_run->mark.graph.blobs; blob; blob = blob->next)
        for (const struct gc_link_file *link = blob->links; link && r >= 0; link = link->next)
            r = is_untagged_image(link) ? report_untagged_image(gc_run, link) : 0;
    /* A corrupt blob matters even outside any image, because the next push would reuse it. */
    for (struct gc_blob *blob = gc_run->mark.graph.blobs; blob && r >= 0; blob = blob->next)
        if (blob->has_stored_data && !blob->is_defect_reported &&
            check_stored_data(blob) != DEFECT_NONE)
            r = report_finding(gc_run, &(struct finding){check_stored_data(blob), NULL,
                                                         &(struct gc_pull_dependency){.blob = blob},
                                                         blob->read_failure});
    return MIN(r, 0);
}
