/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/cluster/peer_status.h"

#include <stddef.h>
#include <string.h>

#include "base/fnv.h"
#include "base/integer.h"
#include "base/monotime.h"
#include "base/net/address.h"
#include "base/text/ascii.h"
#include "probes/message.h"
#include "registry-launcher/message.h"
#include "supervisord/cluster/mount_gap.h"
#include "supervisord/cluster/peer_status_tags.h"
#include "supervisord/cluster/tlv.h"
#include "supervisord/policy/free_space.h"
#include "supervisord/policy/replica.h"
#include "supervisord/policy/yield.h"

/* A peer status starts with these. Change them if older readers would misinterpret a new format. */
#define MAGIC_BYTE_0 0x52
#define MAGIC_BYTE_1 0x4e

#define TLV_HEADER_BYTES 3 /* One tag byte and a 16-bit length. */

static_assert(sizeof(struct peer_status_issue) <= TLV_VALUE_BYTES_MAX,
              "TLV_HEALTH_ISSUE has the longest value");

#define REGISTRY_OFFSET(member) offsetof(struct peer_status_registry, member)
#define DIGEST_BINARY_BYTES     (PEER_STATUS_DIGEST_PREFIX_BYTES / 2)

/* Digests are sent in binary. */
static void tlv_put_digest(struct tlv_writer *writer, const char *digest)
{
    uint8_t binary_digest[DIGEST_BINARY_BYTES] = {0};

    for (size_t i = 0; i < 2 * sizeof(binary_digest) && digest[i] != '\0'; i++)
        binary_digest[i / 2] |= (uint8_t)(ascii_get_digit_value(digest[i]) << (i % 2 ? 0 : 4));
    tlv_put_bytes(writer, binary_digest, sizeof(binary_digest));
}

static void tlv_get_digest(struct tlv *tlv, char digest[PEER_STATUS_DIGEST_PREFIX_BYTES])
{
    static const char hex_digits[] = "0123456789abcdef";
    uint8_t nonzero_bits = 0;

    for (size_t i = 0; i < DIGEST_BINARY_BYTES; i++) {
        const uint8_t byte = (uint8_t)tlv_get_number(tlv, 1);
        nonzero_bits |= byte;
        digest[2 * i] = hex_digits[byte >> 4];
        digest[2 * i + 1] = hex_digits[byte & 15];
    }
    if (nonzero_bits == 0)
        memset(digest, 0, PEER_STATUS_DIGEST_PREFIX_BYTES);
}

/* Encoding a peer status. */

/* Appends a prepared item completely, or not at all if it does not fit. */
static void append_tlv(struct tlv_writer *writer, enum tag tag)
{
    uint8_t *destination = writer->bytes + writer->used_bytes;

    if (TLV_HEADER_BYTES + writer->value_bytes <= writer->size_bytes - writer->used_bytes) {
        destination[0] = (uint8_t)tag;
        integer_put_le(destination + 1, 2, writer->value_bytes);
        memcpy(destination + TLV_HEADER_BYTES, writer->value, writer->value_bytes);
        writer->used_bytes += TLV_HEADER_BYTES + writer->value_bytes;
    }
    writer->value_bytes = 0;
}

/* Drops the value unless `is_needed`. */
static void append_tlv_if(struct tlv_writer *writer, enum tag tag, bool is_needed)
{
    if (is_needed)
        append_tlv(writer, tag);
    writer->value_bytes = 0;
}

/*
 * Appends a bitmap of the virtual routers that have `flag` set. Appends nothing if the bitmap is
 * empty.
 */
static void encode_router_flag_bitmap(struct tlv_writer *writer, enum tag tag,
                                      const struct peer_status *status, uint8_t flag)
{
    uint8_t bits[PEER_STATUS_VRID_COUNT / 8] = {0}, nonzero_bits = 0;

    for (size_t vrid = 0; vrid < PEER_STATUS_VRID_COUNT; vrid++)
        if (status->routers[vrid].flags & flag)
            nonzero_bits = bits[vrid / 8] |= (uint8_t)(1 << vrid % 8);
    tlv_put_bytes(writer, bits, sizeof(bits));
    append_tlv_if(writer, tag, nonzero_bits != 0);
}

/*
 * Appends one item that lists all virtual routers with the same handover target as `first_vrid`,
 * which is the lowest VRID among them.
 */
static void encode_handover_target(struct tlv_writer *writer, const struct peer_status *status,
                                   size_t first_vrid)
{
    const uint32_t hash = status->routers[first_vrid].handover_target_hash;

    tlv_put_number(writer, hash, 4);
    tlv_put_number(writer, 0, 1);
    for (size_t vrid = first_vrid; vrid < PEER_STATUS_VRID_COUNT; vrid++) {
        if (status->routers[vrid].handover_target_hash != hash)
            continue;
        tlv_put_number(writer, (uint32_t)vrid, 1);
        writer->value[4]++;
    }
    append_tlv(writer, TLV_HANDOVER_TARGET);
}

static void encode_handover_targets(struct tlv_writer *writer, const struct peer_status *status)
{
    for (size_t vrid = 0; vrid < PEER_STATUS_VRID_COUNT; vrid++) {
        const uint32_t hash = status->routers[vrid].handover_target_hash;
        size_t first_vrid = 0;

        while (status->routers[first_vrid].handover_target_hash != hash)
            first_vrid++;
        if (hash != 0 && first_vrid == vrid)
            encode_handover_target(writer, status, vrid);
    }
}

static void encode_registry_status(struct tlv_writer *writer,
                                   const struct peer_status_registry *registry)
{
    tlv_put_number(writer, registry->state, 1);
    tlv_put_number(writer, registry->flags, 1);
    tlv_put_age(writer, registry->last_failure_age_ns);
    tlv_put_digest(writer, registry->digest);
    tlv_put_number(writer, registry->name_hash, 4);
    append_tlv(writer, TLV_REGISTRY_STATUS);
}

static void encode_storage_mount(struct tlv_writer *writer,
                                 const struct peer_status_registry *registry)
{
    tlv_put_number(writer, registry->name_hash, 4);
    tlv_put_number(writer, registry->mount.is_checked, 1);
    tlv_put_number(writer, registry->mount.is_nfs, 1);
    tlv_put_number(writer, registry->mount.faults, 1);
    tlv_put_number(writer, registry->mount.is_sole_server, 1);
    append_tlv_if(writer, TLV_STORAGE_MOUNT, registry->mount.is_checked || registry->mount.is_nfs);
}

static void encode_space_levels(struct tlv_writer *writer, const struct peer_status *status)
{
    uint8_t levels[PEER_STATUS_REGISTRIES_MAX], nonzero_bits = 0;

    for (size_t i = 0; i < status->registry_count; i++)
        nonzero_bits |= levels[i] = status->registries[i].space_level;
    tlv_put_bytes(writer, levels, status->registry_count);
    append_tlv_if(writer, TLV_SPACE_LEVELS, nonzero_bits != 0);
}

/* `offset` selects a bool of each registry. */
static void encode_flags(struct tlv_writer *writer, const struct peer_status *status, enum tag tag,
                         size_t offset)
{
    bool is_any_set = false;

    for (size_t i = 0; i < status->registry_count; i++) {
        const bool is_set = *(const bool *)((const char *)&status->registries[i] + offset);

        tlv_put_number(writer, is_set, 1);
        is_any_set |= is_set;
    }
    append_tlv_if(writer, tag, is_any_set);
}

/* `offset` selects a uint32_t of each registry. */
static void encode_times(struct tlv_writer *writer, const struct peer_status *status, enum tag tag,
                         size_t offset)
{
    bool is_any_known = false;

    for (size_t i = 0; i < status->registry_count; i++) {
        uint32_t time_s;

        memcpy(&time_s, (const char *)&status->registries[i] + offset, sizeof(time_s));
        tlv_put_number(writer, time_s, 4);
        is_any_known |= time_s != 0;
    }
    append_tlv_if(writer, tag, is_any_known);
}

static void encode_replica(struct tlv_writer *writer, const struct peer_status_replica *replica)
{
    static const struct peer_status_replica none;

    tlv_put_number(writer, replica->disk, 1);
    tlv_put_number(writer, replica->copies, 1);
    tlv_put_number(writer, replica->is_disrupted, 1);
    tlv_put_number(writer, replica->is_test_overdue, 1);
    tlv_put_number(writer, replica->catch_up_age_ms, 4);
    tlv_put_number(writer, replica->wait_age_ms, 4);
    tlv_put_number(writer, replica->is_disk_exhausted, 1);
    tlv_put_number(writer, replica->is_stale, 1);
    tlv_put_number(writer, replica->is_scanning, 1);
    tlv_put_number(writer, replica->scan_percent, 1);
    tlv_put_number(writer, replica->scan_age_ms, 4);
    tlv_put_number(writer, replica->sequence, 4);
    append_tlv_if(writer, TLV_REPLICA, memcmp(replica, &none, sizeof(none)) != 0);
}

static void encode_probe_result(struct tlv_writer *writer, const struct peer_status_probe *probe)
{
    tlv_put_number(writer, probe->name_hash, 4);
    tlv_put_number(writer, probe->health, 1);
    tlv_put_age(writer, probe->last_success_age_ns);
    tlv_put_age(writer, probe->failure_streak_age_ns);
    if (probe->image_presence != PROBE_IMAGE_UNKNOWN)
        tlv_put_number(writer, probe->image_presence, 1);
    append_tlv(writer, TLV_PROBE_RESULT);
}

static void encode_node_status(struct tlv_writer *writer, const struct peer_status *status)
{
    tlv_put_number(writer, status->sequence_number, 4);
    tlv_put_number(writer, status->operator_mode, 1);
    tlv_put_number(writer, status->is_paused, 1);
    if (status->supports_extended_grants)
        tlv_put_number(writer, true, 1);
    append_tlv(writer, TLV_NODE_STATUS);
    tlv_put_text(writer, status->version);
    append_tlv(writer, TLV_REGHA_VERSION);
}

static void encode_advert_sources(struct tlv_writer *writer, const struct peer_status *status)
{
    for (size_t i = 0; i < status->advert_source_count; i++)
        tlv_put_address(writer, &status->advert_source_addresses[i]);
    append_tlv_if(writer, TLV_ADVERT_SOURCES, status->advert_source_count > 0);
}

static void encode_lb_port(struct tlv_writer *writer, const struct peer_status_lb_port *lb_port)
{
    tlv_put_number(writer, lb_port->id, 4);
    tlv_put_number(writer, lb_port->is_serving, 1);
    tlv_put_number(writer, lb_port->is_fallback_only, 1);
    tlv_put_address(writer, &lb_port->address);
    tlv_put_number(writer, lb_port->vips_hash, 4);
    tlv_put_number(writer, lb_port->orphaned_connection_reset_count, 4);
    tlv_put_number(writer, lb_port->connection_count, 8);
    tlv_put_number(writer, lb_port->sent_bytes, 8);
    tlv_put_number(writer, lb_port->received_bytes, 8);
    append_tlv(writer, TLV_LB_PORT_STATUS);
}

static void encode_client_port(struct tlv_writer *writer,
                               const struct peer_status_client_port *port)
{
    tlv_put_number(writer, port->id, 4);
    for (size_t i = 0; i < PEER_STATUS_PORT_TARGET_COUNT; i++) {
        tlv_put_number(writer, port->node_hashes[i], 4);
        tlv_put_number(writer, port->states[i], 1);
    }
    append_tlv(writer, TLV_CLIENT_PORT);
}

static void encode_lb_quality(struct tlv_writer *writer, const struct peer_status_lb_port *lb_port)
{
    const struct peer_status_lb_quality *quality = &lb_port->quality;

    if (quality->mtu == 0)
        return;
    tlv_put_number(writer, lb_port->id, 4);
    tlv_put_number(writer, quality->transfer_count, 4);
    tlv_put_number(writer, quality->slow_transfer_count, 4);
    tlv_put_number(writer, quality->retransmitting_transfer_count, 4);
    tlv_put_number(writer, quality->refused_count, 4);
    tlv_put_number(writer, quality->mtu, 2);
    tlv_put_number(writer, quality->handover_blocked_s, 2);
    tlv_put_number(writer, quality->test_loss_percent, 1);
    tlv_put_number(writer, quality->suspension_cause, 1);
    tlv_put_number(writer, quality->outlier_count, 1);
    for (size_t i = 0; i < quality->outlier_count; i++) {
        tlv_put_number(writer, quality->outliers[i].node_id, 4);
        tlv_put_number(writer, quality->outliers[i].cause, 1);
        tlv_put_number(writer, quality->outliers[i].is_on_trial, 1);
    }
    if (quality->admission_state != 0)
        tlv_put_number(writer, quality->admission_state, 1);
    append_tlv(writer, TLV_LB_PORT_QUALITY);
}

static void encode_image_pull_error(struct tlv_writer *writer,
                                    const struct peer_status_probe *probe)
{
    tlv_put_number(writer, probe->name_hash, 4);
    tlv_put_number(writer, probe->image_pull_error, 1);
    append_tlv_if(writer, TLV_IMAGE_PULL_ERROR, probe->image_pull_error != PROBE_PULL_ERROR_NONE);
}

static void encode_health(struct tlv_writer *writer, const struct peer_status_health *health)
{
    tlv_put_number(writer, health->level, 1);
    tlv_put_number(writer, health->storage, 1);
    tlv_put_number(writer, health->spare, 1);
    tlv_put_number(writer, health->requests_spare_check, 1);
    tlv_put_number(writer, health->total_issue_count, 2);
    tlv_put_number(writer, health->consequence_count, 2);
    append_tlv_if(writer, TLV_HEALTH, health->level != PEER_STATUS_HEALTH_UNKNOWN);
}

static void encode_health_issue(struct tlv_writer *writer, const struct peer_status_issue *issue)
{
    tlv_put_number(writer, issue->id, 4);
    tlv_put_text(writer, issue->text);
    tlv_put_number(writer, '\0', 1);
    tlv_put_text(writer, issue->code);
    tlv_put_number(writer, '\0', 1);
    tlv_put_number(writer, issue->fault, 1);
    tlv_put_number(writer, issue->host_hash, 4);
    tlv_put_number(writer, issue->registry_hash, 4);
    tlv_put_number(writer, issue->has_hint_arguments, 1);
    tlv_put_text(writer, issue->object_name);
    tlv_put_number(writer, '\0', 1);
    tlv_put_text(writer, issue->hint_detail);
    append_tlv(writer, TLV_HEALTH_ISSUE);
}

static void encode_proxy_files(struct tlv_writer *writer, const struct proxy_report_hashes *hashes)
{
    tlv_put_number(writer, hashes->loaded_rules, 4);
    tlv_put_number(writer, hashes->rejected_rules, 4);
    tlv_put_number(writer, hashes->web, 4);
    tlv_put_number(writer, hashes->local_rules, 4);
    tlv_put_number(writer, hashes->local_web, 4);
    append_tlv_if(writer, TLV_PROXY_FILES, hashes->local_rules != 0);
}

static void encode_requirements(struct tlv_writer *writer,
                                const struct peer_status_requirements *result)
{
    tlv_put_number(writer, result->separate_mounts, 1);
    tlv_put_number(writer, result->root_mounts, 1);
    tlv_put_number(writer, result->total_gap_count, 1);
    append_tlv_if(writer, TLV_REQUIREMENTS,
                  result->separate_mounts != 0 || result->root_mounts != 0 ||
                      result->total_gap_count > 0);
}

static void encode_gaps(struct tlv_writer *writer, const struct peer_status_requirements *result,
                        bool are_mounts)
{
    for (size_t i = 0; i < result->gap_count; i++) {
        if (mount_gap_is_storage(result->gaps[i].text, result->gaps[i].remedy) != are_mounts)
            continue;
        tlv_put_text(writer, result->gaps[i].text);
        tlv_put_number(writer, '\0', 1);
        tlv_put_text(writer, result->gaps[i].remedy);
        append_tlv(writer, TLV_REQUIREMENT_GAP);
    }
}

static void encode_store_disk(struct tlv_writer *writer, const struct peer_status_disk *disk)
{
    tlv_put_number(writer, disk->used_bytes, 8);
    tlv_put_number(writer, disk->free_bytes, 8);
    append_tlv_if(writer, TLV_STORE_DISK, disk->used_bytes > 0 || disk->free_bytes > 0);
}

static void encode_upkeep(struct tlv_writer *writer, const struct peer_status *status)
{
    encode_times(writer, status, TLV_BACKUP_TIMES, REGISTRY_OFFSET(backup_success_s));
    encode_times(writer, status, TLV_GC_TIMES, REGISTRY_OFFSET(gc_success_s));
    encode_times(writer, status, TLV_FOLLOWED_TIMES, REGISTRY_OFFSET(followed_s));
    encode_flags(writer, status, TLV_BACKUP_FAILURES, REGISTRY_OFFSET(cannot_back_up));
    encode_flags(writer, status, TLV_FROZEN_REGISTRIES, REGISTRY_OFFSET(is_frozen));
    encode_times(writer, status, TLV_CERTBOT_FAILURES, REGISTRY_OFFSET(certbot_failure_s));
}

static bool is_access_known(const struct peer_status_access *access)
{
    static const uint8_t no_alarms[ACCESS_ALARM_COUNT];

    return access->has_counts || memcmp(access->levels, no_alarms, sizeof(no_alarms)) != 0;
}

static void encode_access(struct tlv_writer *writer, const struct peer_status_registry *registry)
{
    const struct peer_status_access *access = &registry->access;

    tlv_put_number(writer, registry->name_hash, 4);
    tlv_put_number(writer, access->recent.pull_count, 4);
    tlv_put_number(writer, access->recent.push_count, 4);
    tlv_put_number(writer, access->recent.refusal_count, 4);
    tlv_put_number(writer, access->recent.failure_count, 4);
    tlv_put_number(writer, access->has_counts, 1);
    tlv_put_bytes(writer, access->levels, sizeof(access->levels));
    append_tlv_if(writer, TLV_ACCESS, is_access_known(access));
}

static void encode_access_note(struct tlv_writer *writer,
                               const struct peer_status_access_note *note)
{
    tlv_put_number(writer, note->registry_hash, 4);
    tlv_put_number(writer, note->alarm, 1);
    tlv_put_text(writer, note->text);
    append_tlv_if(writer, TLV_ACCESS_NOTE, note->text[0] != '\0');
}

/* The texts come last, so that they never displace an item that a decision depends on. */
static void encode_texts(struct tlv_writer *writer, const struct peer_status *status)
{
    encode_gaps(writer, &status->requirements, true); /* A missing mount explains the issues. */
    for (size_t i = 0; i < status->health.issue_count; i++)
        encode_health_issue(writer, &status->health.issues[i]);
    encode_gaps(writer, &status->requirements, false);
    for (size_t i = 0; i < status->registry_count; i++)
        encode_access(writer, &status->registries[i]);
    encode_access_note(writer, &status->access_note);
}

size_t peer_status_encode(const struct peer_status *status, uint8_t *bytes, size_t size_bytes)
{
    struct tlv_writer writer = {.bytes = bytes, .size_bytes = size_bytes};

    if (size_bytes < 2)
        return 0;
    bytes[writer.used_bytes++] = MAGIC_BYTE_0;
    bytes[writer.used_bytes++] = MAGIC_BYTE_1;
    encode_node_status(&writer, status);
    encode_router_flag_bitmap(&writer, TLV_VRIDS_ELIGIBLE_FOR_ACTIVE, status,
                              PEER_STATUS_MAY_BECOME_ACTIVE);
    encode_router_flag_bitmap(&writer, TLV_FORCED_HANDOVERS, status, PEER_STATUS_HANDOVER_FORCED);
    encode_handover_targets(&writer, status);
    for (size_t i = 0; i < status->registry_count; i++)
        encode_registry_status(&writer, &status->registries[i]);
    encode_space_levels(&writer, status);
    encode_flags(&writer, status, TLV_GC_POSTPONEMENTS, REGISTRY_OFFSET(is_gc_postponed));
    encode_replica(&writer, &status->replica);
    if (status->lb_ports_not_ready)
        append_tlv(&writer, TLV_LB_PORTS_NOT_READY);
    for (size_t i = 0; i < status->lb_port_count; i++)
        encode_lb_port(&writer, &status->lb_ports[i]);
    for (size_t i = 0; i < status->probe_count; i++)
        encode_probe_result(&writer, &status->probes[i]);
    for (size_t i = 0; i < status->registry_count; i++)
        encode_storage_mount(&writer, &status->registries[i]);
    append_tlv_if(&writer, TLV_PUSH_TOKENS, status->has_push_tokens);
    tlv_put_number(&writer, status->settings_hash, 4);
    append_tlv(&writer, TLV_SETTINGS_HASH);
    if (status->supports_node_proxy)
        tlv_put_number(&writer, true, 1);
    append_tlv_if(&writer, TLV_SUPPORTS_PROXY, status->supports_proxy);
    append_tlv_if(&writer, TLV_ALLOWED_NETWORKS, status->supports_allowed_networks);
    encode_advert_sources(&writer, status);
    encode_upkeep(&writer, status);
    tlv_put_number(&writer, status->wall_clock_s, 4);
    append_tlv_if(&writer, TLV_WALL_CLOCK, status->wall_clock_s != 0);
    tlv_put_number(&writer, status->gc_removal_name_hash, 4);
    append_tlv_if(&writer, TLV_GC_REMOVAL, status->gc_removal_name_hash != 0);
    for (size_t i = 0; i < status->probe_count; i++)
        encode_image_pull_error(&writer, &status->probes[i]);
    for (size_t i = 0; i < status->lb_port_count; i++)
        encode_lb_quality(&writer, &status->lb_ports[i]);
    encode_health(&writer, &status->health);
    encode_store_disk(&writer, &status->disk);
    for (size_t i = 0; i < status->client_port_count; i++)
        encode_client_port(&writer, &status->client_ports[i]);
    encode_proxy_files(&writer, &status->proxy);
    encode_times(&writer, status, TLV_CACHE_SIZES, REGISTRY_OFFSET(cache_size_mib));
    encode_times(&writer, status, TLV_CACHE_TIMES, REGISTRY_OFFSET(cache_measured_s));
    encode_times(&writer, status, TLV_GC_COMPLETIONS, REGISTRY_OFFSET(gc_completed_s));
    encode_requirements(&writer, &status->requirements);
    encode_texts(&writer, status);
    return writer.used_bytes;
}

/* Decoding. Entries that exceed the array sizes are skipped. */

/* Reads a one-byte enum. A value that only a later release defines becomes 0, which is unknown. */
static uint8_t parse_enum(struct tlv *tlv, uint32_t value_count)
{
    const uint32_t value = tlv_get_number(tlv, 1);

    return value < value_count ? (uint8_t)value : 0;
}

static void parse_node_status(struct tlv *tlv, struct peer_status *status)
{
    status->sequence_number = tlv_get_number(tlv, 4);
    status->operator_mode = (uint8_t)tlv_get_number(tlv, 1);
    status->is_paused = tlv_get_number(tlv, 1) != 0;
    status->supports_extended_grants = tlv_get_number(tlv, 1) != 0;
}

static void parse_router_flag_bitmap(struct tlv *tlv, struct peer_status *status, uint8_t flag)
{
    for (size_t vrid = 0; vrid < PEER_STATUS_VRID_COUNT && vrid / 8 < tlv->size_bytes; vrid++)
        if (tlv->read_buffer[vrid / 8] >> vrid % 8 & 1)
            status->routers[vrid].flags |= flag;
}

static void parse_handover_target(struct tlv *tlv, struct peer_status *status)
{
    const uint32_t hash = tlv_get_number(tlv, 4), count = tlv_get_number(tlv, 1);

    for (size_t i = 0; i < count && tlv->used_bytes < tlv->size_bytes; i++)
        status->routers[tlv_get_number(tlv, 1)].handover_target_hash = hash;
}

static void parse_registry_status(struct tlv *tlv, struct peer_status *status)
{
    if (status->registry_count == PEER_STATUS_REGISTRIES_MAX)
        return;
    struct peer_status_registry *registry = &status->registries[status->registry_count++];
    registry->state = (uint8_t)tlv_get_number(tlv, 1);
    registry->flags = (uint8_t)tlv_get_number(tlv, 1);
    registry->last_failure_age_ns = tlv_get_age(tlv);
    tlv_get_digest(tlv, registry->digest);
    registry->name_hash = tlv_get_number(tlv, 4);
}

static void parse_storage_mount(struct tlv *tlv, struct peer_status *status)
{
    const uint32_t name_hash = tlv_get_number(tlv, 4);
    struct nfs_policy_report mount;

    mount.is_checked = tlv_get_number(tlv, 1) != 0;
    mount.is_nfs = tlv_get_number(tlv, 1) != 0;
    mount.faults = (uint8_t)tlv_get_number(tlv, 1);
    mount.is_sole_server = tlv_get_number(tlv, 1) != 0;
    for (size_t i = 0; i < status->registry_count && (mount.is_checked || mount.is_nfs); i++)
        if (status->registries[i].name_hash == name_hash) {
            status->registries[i].mount = mount;
            return;
        }
}

static void parse_space_levels(struct tlv *tlv, struct peer_status *status)
{
    for (size_t i = 0; i < status->registry_count; i++)
        status->registries[i].space_level = parse_enum(tlv, FREE_SPACE_LEVEL_COUNT);
}

static void parse_flags(struct tlv *tlv, struct peer_status *status, size_t offset)
{
    for (size_t i = 0; i < status->registry_count; i++)
        *(bool *)((char *)&status->registries[i] + offset) = tlv_get_number(tlv, 1) != 0;
}

static void parse_times(struct tlv *tlv, struct peer_status *status, size_t offset)
{
    for (size_t i = 0; i < status->registry_count; i++) {
        const uint32_t time_s = tlv_get_number(tlv, 4);

        memcpy((char *)&status->registries[i] + offset, &time_s, sizeof(time_s));
    }
}

static void parse_replica(struct tlv *tlv, struct peer_status_replica *replica)
{
    replica->disk = parse_enum(tlv, REPLICA_DISK_COUNT);
    replica->copies = parse_enum(tlv, REPLICA_COPIES_COUNT);
    replica->is_disrupted = tlv_get_number(tlv, 1) != 0;
    replica->is_test_overdue = tlv_get_number(tlv, 1) != 0;
    replica->catch_up_age_ms = tlv_get_number(tlv, 4);
    replica->wait_age_ms = tlv_get_number(tlv, 4);
    replica->is_disk_exhausted = tlv_get_number(tlv, 1) != 0;
    replica->is_stale = tlv_get_number(tlv, 1) != 0;
    replica->is_scanning = tlv_get_number(tlv, 1) != 0;
    replica->scan_percent = (uint8_t)tlv_get_number(tlv, 1);
    replica->scan_age_ms = tlv_get_number(tlv, 4);
    replica->sequence = tlv_get_number(tlv, 4);
}

static void parse_requirements(struct tlv *tlv, struct peer_status_requirements *result)
{
    result->separate_mounts = (uint8_t)tlv_get_number(tlv, 1);
    result->root_mounts = (uint8_t)tlv_get_number(tlv, 1);
    result->total_gap_count = (uint8_t)tlv_get_number(tlv, 1);
}

static void parse_requirement_gap(struct tlv *tlv, struct peer_status_requirements *result)
{
    if (result->gap_count == PEER_STATUS_GAPS_MAX)
        return;
    struct peer_status_gap *gap = &result->gaps[result->gap_count++];
    tlv_get_text(tlv, gap->text, sizeof(gap->text));
    tlv_get_text(tlv, gap->remedy, sizeof(gap->remedy));
}

static void parse_proxy_support(struct tlv *tlv, struct peer_status *status)
{
    status->supports_proxy = true;
    status->supports_node_proxy = tlv_get_number(tlv, 1) != 0;
}

static void parse_proxy_files(struct tlv *tlv, struct proxy_report_hashes *hashes)
{
    hashes->loaded_rules = tlv_get_number(tlv, 4);
    hashes->rejected_rules = tlv_get_number(tlv, 4);
    hashes->web = tlv_get_number(tlv, 4);
    hashes->local_rules = tlv_get_number(tlv, 4);
    hashes->local_web = tlv_get_number(tlv, 4);
    if (hashes->local_rules == 0) /* Every report has this hash. */
        *hashes = (struct proxy_report_hashes){.local_rules = 0};
}

static void parse_probe_result(struct tlv *tlv, struct peer_status *status)
{
    if (status->probe_count == PEER_STATUS_PROBES_MAX)
        return;
    struct peer_status_probe *probe = &status->probes[status->probe_count++];
    probe->name_hash = tlv_get_number(tlv, 4);
    probe->health = (uint8_t)tlv_get_number(tlv, 1);
    probe->last_success_age_ns = tlv_get_age(tlv);
    probe->failure_streak_age_ns = tlv_get_age(tlv);
    probe->image_presence = (uint8_t)tlv_get_number(tlv, 1);
}

static void parse_image_pull_error(struct tlv *tlv, struct peer_status *status)
{
    const uint32_t hash = tlv_get_number(tlv, 4);
    size_t i = 0;

    while (i < status->probe_count && status->probes[i].name_hash != hash)
        i++;
    if (i < status->probe_count)
        status->probes[i].image_pull_error = (uint8_t)tlv_get_number(tlv, 1);
}

/*
 * Parses the source addresses of the node's adverts. If they do not all fit or one is truncated,
 * all are discarded.
 */
static void parse_advert_sources(struct tlv *tlv, struct peer_status *status)
{
    uint8_t family;

    while ((family = (uint8_t)tlv_get_number(tlv, 1)) == AF_INET || family == AF_INET6) {
        const struct address address = tlv_get_address(tlv, family);

        if (status->advert_source_count == PEER_STATUS_ADVERT_SOURCES_MAX || address.family == 0) {
            status->advert_source_count = 0;
            memset(status->advert_source_addresses, 0, sizeof(status->advert_source_addresses));
            return;
        }
        status->advert_source_addresses[status->advert_source_count++] = address;
    }
}

static void parse_lb_port(struct tlv *tlv, struct peer_status *status)
{
    if (status->lb_port_count == PEER_STATUS_LB_PORTS_MAX)
        return;
    struct peer_status_lb_port lb_port = {.id = tlv_get_number(tlv, 4)};
    lb_port.is_serving = tlv_get_number(tlv, 1) != 0;
    lb_port.is_fallback_only = tlv_get_number(tlv, 1) != 0;
    lb_port.address = tlv_get_address(tlv, (uint8_t)tlv_get_number(tlv, 1));
    lb_port.vips_hash = tlv_get_number(tlv, 4);
    lb_port.orphaned_connection_reset_count = tlv_get_number(tlv, 4);
    lb_port.connection_count = tlv_get_u64(tlv);
    lb_port.sent_bytes = tlv_get_u64(tlv);
    lb_port.received_bytes = tlv_get_u64(tlv);
    if (lb_port.address.family != 0)
        status->lb_ports[status->lb_port_count++] = lb_port;
}

static void parse_client_port(struct tlv *tlv, struct peer_status *status)
{
    if (status->client_port_count == PEER_STATUS_CLIENT_PORTS_MAX)
        return;
    struct peer_status_client_port *port = &status->client_ports[status->client_port_count++];
    port->id = tlv_get_number(tlv, 4);
    for (size_t i = 0; i < PEER_STATUS_PORT_TARGET_COUNT; i++) {
        port->node_hashes[i] = tlv_get_number(tlv, 4);
        port->states[i] = parse_enum(tlv, YIELD_PORT_STATE_COUNT);
    }
}

static void parse_lb_quality(struct tlv *tlv, struct peer_status *status)
{
    const struct peer_status_lb_port *lb_port = peer_status_lb_port(status, tlv_get_number(tlv, 4));
    struct peer_status_lb_quality quality = {.transfer_count = tlv_get_number(tlv, 4)};

    quality.slow_transfer_count = tlv_get_number(tlv, 4);
    quality.retransmitting_transfer_count = tlv_get_number(tlv, 4);
    quality.refused_count = tlv_get_number(tlv, 4);
    quality.mtu = (uint16_t)tlv_get_number(tlv, 2);
    quality.handover_blocked_s = (uint16_t)tlv_get_number(tlv, 2);
    quality.test_loss_percent = (uint8_t)tlv_get_number(tlv, 1);
    quality.suspension_cause = (uint8_t)tlv_get_number(tlv, 1);
    const uint32_t count = tlv_get_number(tlv, 1);
    while (quality.outlier_count < count && quality.outlier_count < PEER_STATUS_LB_OUTLIERS_MAX) {
        struct peer_status_lb_outlier *outlier = &quality.outliers[quality.outlier_count++];

        outlier->node_id = tlv_get_number(tlv, 4);
        outlier->cause = (uint16_t)tlv_get_number(tlv, 1);
        outlier->is_on_trial = tlv_get_number(tlv, 1) != 0;
    }
    quality.admission_state = (uint8_t)tlv_get_number(tlv, 1);
    if (lb_port && quality.mtu != 0)
        status->lb_ports[lb_port - status->lb_ports].quality = quality;
}

static void parse_health(struct tlv *tlv, struct peer_status_health *health)
{
    const uint8_t level = parse_enum(tlv, PEER_STATUS_HEALTH_COUNT);

    if (level == PEER_STATUS_HEALTH_UNKNOWN)
        return;
    health->level = level;
    health->storage = parse_enum(tlv, PEER_STATUS_STORAGE_COUNT);
    health->spare = parse_enum(tlv, PEER_STATUS_SPARE_COUNT);
    health->requests_spare_check = tlv_get_number(tlv, 1) != 0;
    health->total_issue_count = (uint16_t)tlv_get_number(tlv, 2);
    health->consequence_count = (uint16_t)tlv_get_number(tlv, 2);
}

static bool is_valid_health_code(const char *code)
{
    for (; *code != '\0'; code++)
        if ((*code < 'a' || *code > 'z') && (*code < '0' || *code > '9') && *code != '-')
            return false;
    return true;
}

static void parse_health_issue(struct tlv *tlv, struct peer_status_health *health)
{
    if (health->issue_count == PEER_STATUS_ISSUES_MAX)
        return;
    struct peer_status_issue *issue = &health->issues[health->issue_count++];
    issue->id = tlv_get_number(tlv, 4);
    tlv_get_text(tlv, issue->text, sizeof(issue->text));
    tlv_get_text(tlv, issue->code, sizeof(issue->code));
    if (!is_valid_health_code(issue->code))
        memset(issue->code, 0, sizeof(issue->code));
    issue->fault = (uint8_t)tlv_get_number(tlv, 1);
    issue->host_hash = tlv_get_number(tlv, 4);
    issue->registry_hash = tlv_get_number(tlv, 4);
    issue->has_hint_arguments = tlv_get_number(tlv, 1) != 0;
    tlv_get_text(tlv, issue->object_name, sizeof(issue->object_name));
    tlv_get_text(tlv, issue->hint_detail, sizeof(issue->hint_detail));
}

static void parse_store_disk(struct tlv *tlv, struct peer_status_disk *disk)
{
    /* The fields of `show` are signed. */
    disk->used_bytes = tlv_get_u64(tlv) & INT64_MAX;
    disk->free_bytes = tlv_get_u64(tlv) & INT64_MAX;
}

static void parse_access(struct tlv *tlv, struct peer_status *status)
{
    const uint32_t name_hash = tlv_get_number(tlv, 4);
    struct peer_status_access access = {0};

    access.recent.pull_count = tlv_get_number(tlv, 4);
    access.recent.push_count = tlv_get_number(tlv, 4);
    access.recent.refusal_count = tlv_get_number(tlv, 4);
    access.recent.failure_count = tlv_get_number(tlv, 4);
    access.has_counts = tlv_get_number(tlv, 1) != 0;
    for (size_t i = 0; i < ACCESS_ALARM_COUNT; i++) {
        const uint32_t level = tlv_get_number(tlv, 1);

        access.levels[i] = (uint8_t)(level < ACCESS_LEVEL_DEGRADED ? level : ACCESS_LEVEL_DEGRADED);
    }
    for (size_t i = 0; i < status->registry_count; i++)
        if (status->registries[i].name_hash == name_hash && is_access_known(&access)) {
            status->registries[i].access = access;
            return;
        }
}

static void parse_access_note(struct tlv *tlv, struct peer_status_access_note *note)
{
    memset(note, 0, sizeof(*note));
    note->registry_hash = tlv_get_number(tlv, 4);
    note->alarm = (uint8_t)tlv_get_number(tlv, 1);
    tlv_get_text(tlv, note->text, sizeof(note->text));
    if (note->text[0] == '\0')
        memset(note, 0, sizeof(*note));
}

static void parse_tlv_of_all_registries(uint8_t tag, struct tlv *tlv, struct peer_status *status)
{
    static const size_t time_offsets[UINT8_MAX + 1] = {
        [TLV_GC_TIMES] = REGISTRY_OFFSET(gc_success_s),
        [TLV_GC_COMPLETIONS] = REGISTRY_OFFSET(gc_completed_s),
        [TLV_BACKUP_TIMES] = REGISTRY_OFFSET(backup_success_s),
        [TLV_FOLLOWED_TIMES] = REGISTRY_OFFSET(followed_s),
        [TLV_CERTBOT_FAILURES] = REGISTRY_OFFSET(certbot_failure_s),
        [TLV_CACHE_SIZES] = REGISTRY_OFFSET(cache_size_mib),
        [TLV_CACHE_TIMES] = REGISTRY_OFFSET(cache_measured_s),
    };

    if (time_offsets[tag] != 0)
        parse_times(tlv, status, time_offsets[tag]);
    else if (tag == TLV_SPACE_LEVELS)
        parse_space_levels(tlv, status);
    else if (tag == TLV_GC_POSTPONEMENTS)
        parse_flags(tlv, status, REGISTRY_OFFSET(is_gc_postponed));
    else if (tag == TLV_BACKUP_FAILURES)
        parse_flags(tlv, status, REGISTRY_OFFSET(cannot_back_up));
    else if (tag == TLV_FROZEN_REGISTRIES)
        parse_flags(tlv, status, REGISTRY_OFFSET(is_frozen));
    else if (tag == TLV_ACCESS)
        parse_access(tlv, status);
    else if (tag == TLV_ACCESS_NOTE)
        parse_access_note(tlv, &status->access_note);
    else if (tag == TLV_ALLOWED_NETWORKS)
        status->supports_allowed_networks = true;
}

static void parse_tlv(uint8_t tag, struct tlv *tlv, struct peer_status *status)
{
    if (tag == TLV_NODE_STATUS)
        parse_node_status(tlv, status);
    else if (tag == TLV_SUPPORTS_PROXY)
        parse_proxy_support(tlv, status);
    else if (tag == TLV_PROXY_FILES)
        parse_proxy_files(tlv, &status->proxy);
    else if (tag == TLV_REGHA_VERSION)
        tlv_get_text(tlv, status->version, sizeof(status->version));
    else if (tag == TLV_VRIDS_ELIGIBLE_FOR_ACTIVE)
        parse_router_flag_bitmap(tlv, status, PEER_STATUS_MAY_BECOME_ACTIVE);
    else if (tag == TLV_FORCED_HANDOVERS)
        parse_router_flag_bitmap(tlv, status, PEER_STATUS_HANDOVER_FORCED);
    else if (tag == TLV_HANDOVER_TARGET)
        parse_handover_target(tlv, status);
    else if (tag == TLV_REGISTRY_STATUS)
        parse_registry_status(tlv, status);
    else if (tag == TLV_STORAGE_MOUNT)
        parse_storage_mount(tlv, status);
    else if (tag == TLV_REQUIREMENTS)
        parse_requirements(tlv, &status->requirements);
    else if (tag == TLV_REQUIREMENT_GAP)
        parse_requirement_gap(tlv, &status->requirements);
    else if (tag == TLV_REPLICA)
        parse_replica(tlv, &status->replica);
    else if (tag == TLV_GC_REMOVAL)
        status->gc_removal_name_hash = tlv_get_number(tlv, 4);
    else if (tag == TLV_PROBE_RESULT)
        parse_probe_result(tlv, status);
    else if (tag == TLV_SETTINGS_HASH)
        status->settings_hash = tlv_get_number(tlv, 4);
    else if (tag == TLV_ADVERT_SOURCES)
        parse_advert_sources(tlv, status);
    else if (tag == TLV_LB_PORTS_NOT_READY)
        status->lb_ports_not_ready = true;
    else if (tag == TLV_PUSH_TOKENS)
        status->has_push_tokens = true;
    else if (tag == TLV_LB_PORT_STATUS)
        parse_lb_port(tlv, status);
    else if (tag == TLV_LB_PORT_QUALITY)
        parse_lb_quality(tlv, status);
    else if (tag == TLV_CLIENT_PORT)
        parse_client_port(tlv, status);
    else if (tag == TLV_IMAGE_PULL_ERROR)
        parse_image_pull_error(tlv, status);
    else if (tag == TLV_HEALTH)
        parse_health(tlv, &status->health);
    else if (tag == TLV_HEALTH_ISSUE)
        parse_health_issue(tlv, &status->health);
    else if (tag == TLV_STORE_DISK)
        parse_store_disk(tlv, &status->disk);
    else if (tag == TLV_WALL_CLOCK)
        status->wall_clock_s = tlv_get_number(tlv, 4);
    else
        parse_tlv_of_all_registries(tag, tlv, status);
}

bool peer_status_decode(const uint8_t *bytes, size_t length_bytes, struct peer_status *ret_status)
{
    size_t offset = 2;

    if (length_bytes < 2 || bytes[0] != MAGIC_BYTE_0 || bytes[1] != MAGIC_BYTE_1)
        return false;
    memset(ret_status, 0, sizeof(*ret_status));
    while (length_bytes - offset >= TLV_HEADER_BYTES) {
        const size_t size_bytes = bytes[offset + 1] | (size_t)bytes[offset + 2] << 8;
        struct tlv tlv = {.read_buffer = bytes + offset + TLV_HEADER_BYTES,
                          .size_bytes = size_bytes};

        if (size_bytes > length_bytes - offset - TLV_HEADER_BYTES)
            break;
        parse_tlv(bytes[offset], &tlv, ret_status);
        offset += TLV_HEADER_BYTES + size_bytes;
    }
    return true;
}

uint32_t peer_status_hash_name(const char *name)
{
    const uint32_t hash = fnv32_add(FNV32_INIT, name, strlen(name));

    return hash != 0 ? hash : 1;
}

bool peer_status_config_digest_differs(const struct peer_status_registry *registry,
                                       const char *digest)
{
    return registry->digest[0] != '\0' && digest[0] != '\0' &&
           memcmp(registry->digest, digest, PEER_STATUS_DIGEST_PREFIX_BYTES - 1) != 0;
}

bool peer_status_is_probe_healthy(const struct peer_status_probe *probe)
{
    return probe->health == PROBE_HEALTH_UP && probe->failure_streak_age_ns < 0 &&
           probe->last_success_age_ns >= 0;
}

const struct peer_status_probe *peer_status_probe(const struct peer_status *status,
                                                  const char *name)
{
    const uint32_t hash = peer_status_hash_name(name);

    for (size_t i = 0; i < status->probe_count; i++)
        if (status->probes[i].name_hash == hash)
            return &status->probes[i];
    return NULL;
}

const struct peer_status_registry *peer_status_registry(const struct peer_status *status,
                                                        const char *name)
{
    const uint32_t hash = peer_status_hash_name(name);

    for (size_t i = 0; i < status->registry_count; i++)
        if (status->registries[i].name_hash == hash)
            return &status->registries[i];
    return NULL;
}

const struct peer_status_lb_port *peer_status_lb_port(const struct peer_status *status, uint32_t id)
{
    for (size_t i = 0; i < status->lb_port_count; i++)
        if (status->lb_ports[i].id == id)
            return &status->lb_ports[i];
    return NULL;
}

enum hang_report peer_status_get_hang_report(const struct peer_status_registry *registry)
{
    return (enum hang_report)(registry->flags >> PEER_STATUS_HANG_REPORT_SHIFT);
}

bool peer_status_is_registry_serving(const struct peer_status_registry *registry)
{
    return (registry->flags & PEER_STATUS_REGISTRY_READY) && registry->state != REGISTRY_STOPPING;
}
