/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/filter.h"

#include <assert.h>
#include <sys/socket.h>

#define VRID_OFFSET             1
#define ACCEPT_PACKET           UINT32_MAX
#define IP_HEADER_OFFSET        0
#define INSTRUCTIONS_PER_RANGE  4 /* BPF instructions that test one range. */
#define INSTRUCTIONS_PER_BRANCH 2 /* Instructions per branch of the binary search. */
/* Stack size, enough for a binary search over VRRP_FILTER_RANGES_MAX ranges. */
#define SEARCH_DEPTH_MAX 16

struct bpf_writer {
    struct sock_filter *program;
    unsigned short count;
};

void vrrp_filter_add_vrid(struct vrrp_filter_vrid_set *vrids, uint8_t vrid)
{
    vrids->bitmap[vrid / VRRP_FILTER_WORD_BITS] |= UINT32_C(1) << vrid % VRRP_FILTER_WORD_BITS;
}

bool vrrp_filter_has_vrid(const struct vrrp_filter_vrid_set *vrids, uint8_t vrid)
{
    return vrids->bitmap[vrid / VRRP_FILTER_WORD_BITS] >> vrid % VRRP_FILTER_WORD_BITS & 1;
}

static void emit_statement(struct bpf_writer *bpf_writer, uint16_t code, uint32_t operand)
{
    bpf_writer->program[bpf_writer->count++] = (struct sock_filter)BPF_STMT(code, operand);
}

/* Emits a comparison of register A that skips the next instruction if its result is `skip_if`. */
static void emit_skip(struct bpf_writer *bpf_writer, uint16_t test, uint32_t operand, bool skip_if)
{
    bpf_writer->program[bpf_writer->count++] =
        (struct sock_filter)BPF_JUMP(BPF_JMP | test | BPF_K, operand, skip_if, !skip_if);
}

/*
 * A pending branch of the binary search: the ranges [first, end), and the index of the jump
 * instruction that leads to them.
 */
struct search_branch {
    size_t first, end;
    unsigned short jump_index;
};

/*
 * Emits BPF instructions that accept the packet if register A is in `range`, and otherwise jump to
 * instruction `no_match_index`.
 */
static void emit_range_test(struct bpf_writer *bpf_writer, const struct vrrp_filter_range *range,
                            size_t no_match_index)
{
    emit_skip(bpf_writer, BPF_JGE, range->first, false);
    emit_skip(bpf_writer, BPF_JGT, range->last, false);
    emit_statement(bpf_writer, BPF_JMP | BPF_JA,
                   (uint32_t)(no_match_index - bpf_writer->count - 1));
    emit_statement(bpf_writer, BPF_RET | BPF_K, ACCEPT_PACKET);
}

/*
 * Emits a binary search for register A in the ranges. A number in no range falls through to the
 * next instruction.
 */
static void emit_binary_search(struct bpf_writer *bpf_writer,
                               const struct vrrp_filter_range *ranges, size_t count)
{
    const size_t no_match_index = bpf_writer->count +
                                  count * (INSTRUCTIONS_PER_RANGE + INSTRUCTIONS_PER_BRANCH) -
                                  INSTRUCTIONS_PER_BRANCH;
    struct search_branch pending_branches[SEARCH_DEPTH_MAX] = {{0, count, 0}};
    size_t stack_depth = count > 0;

    assert(count <= VRRP_FILTER_RANGES_MAX);
    while (stack_depth > 0) {
        struct search_branch search_branch = pending_branches[--stack_depth];

        /*
         * BPF conditional jumps reach only 255 instructions, so the upper half of the ranges is
         * reached by an unconditional jump. Set its target now.
         */
        if (search_branch.first > 0)
            bpf_writer->program[search_branch.jump_index].k =
                (uint32_t)(bpf_writer->count - search_branch.jump_index - 1);
        while (search_branch.end - search_branch.first > 1) {
            const size_t middle =
                search_branch.first + (search_branch.end - search_branch.first) / 2;

            emit_skip(bpf_writer, BPF_JGE, ranges[middle].first, false);
            pending_branches[stack_depth++] =
                (struct search_branch){middle, search_branch.end, bpf_writer->count};
            emit_statement(bpf_writer, BPF_JMP | BPF_JA, 0);
            search_branch.end = middle;
        }
        emit_range_test(bpf_writer, &ranges[search_branch.first], no_match_index);
    }
}

/*
 * Emits BPF instructions that load the VRID into register A. A packet too short to have a VRID is
 * accepted, so that it is counted; reading past its end would drop it silently.
 */
static void emit_vrid_load(struct bpf_writer *bpf_writer, uint8_t family)
{
    if (family == AF_INET6)
        emit_statement(bpf_writer, BPF_LDX | BPF_IMM, 0);
    else
        emit_statement(bpf_writer, BPF_LDX | BPF_B | BPF_MSH, IP_HEADER_OFFSET);
    emit_statement(bpf_writer, BPF_LD | BPF_W | BPF_LEN, 0);
    emit_statement(bpf_writer, BPF_ALU | BPF_SUB | BPF_X, 0);
    /*
     * If the IP header is longer than the packet, the subtraction wraps around and the VRID load
     * drops the packet. This is harmless, because the kernel's IP layer has already discarded such
     * packets.
     */
    emit_skip(bpf_writer, BPF_JGT, VRID_OFFSET, true);
    emit_statement(bpf_writer, BPF_RET | BPF_K, ACCEPT_PACKET);
    emit_statement(bpf_writer, BPF_LD | BPF_B | BPF_IND, VRID_OFFSET);
}

static void emit_random_sampling(struct bpf_writer *bpf_writer)
{
    emit_statement(bpf_writer, BPF_LD | BPF_W | BPF_ABS, (uint32_t)SKF_AD_OFF + SKF_AD_RANDOM);
    emit_skip(bpf_writer, BPF_JSET, VRRP_FILTER_OTHER_VRID_SAMPLE_ONE_IN - 1, true);
    emit_statement(bpf_writer, BPF_RET | BPF_K, ACCEPT_PACKET);
    emit_statement(bpf_writer, BPF_RET | BPF_K, 0);
}

unsigned short vrrp_filter_build_for_vrids(const struct vrrp_filter_vrid_set *vrids, uint8_t family,
                                           struct sock_filter program[VRRP_FILTER_INSTRUCTIONS_MAX])
{
    struct vrrp_filter_range ranges[VRRP_FILTER_RANGES_MAX] = {{0, 0}};
    struct bpf_writer bpf_writer = {program, 0};
    size_t count = 0;

    for (uint32_t vrid = 0; vrid < VRRP_FILTER_VRID_COUNT; vrid++) {
        if (!vrrp_filter_has_vrid(vrids, (uint8_t)vrid))
            continue;
        if (count == 0 || ranges[count - 1].last + 1 < vrid)
            ranges[count++].first = vrid;
        ranges[count - 1].last = vrid;
    }
    emit_vrid_load(&bpf_writer, family);
    emit_binary_search(&bpf_writer, ranges, count);
    emit_random_sampling(&bpf_writer);
    return bpf_writer.count;
}

static size_t merge_nearby_ranges(struct vrrp_filter_range *ranges, size_t count, uint32_t max_gap)
{
    size_t last_kept_index = 0;

    for (size_t i = 1; i < count; i++)
        if (ranges[i].first - ranges[last_kept_index].last <= max_gap)
            ranges[last_kept_index].last = ranges[i].last;
        else
            ranges[++last_kept_index] = ranges[i];
    return count == 0 ? 0 : last_kept_index + 1;
}

size_t vrrp_filter_merge_ranges(const uint32_t *numbers, size_t count,
                                struct vrrp_filter_range *ranges)
{
    uint32_t max_gap = 1;

    for (size_t i = 0; i < count; i++)
        ranges[i] = (struct vrrp_filter_range){numbers[i], numbers[i]};
    count = merge_nearby_ranges(ranges, count, max_gap);
    while (count > VRRP_FILTER_RANGES_MAX) {
        max_gap = max_gap > UINT32_MAX / 2 ? UINT32_MAX : max_gap * 2;
        count = merge_nearby_ranges(ranges, count, max_gap);
    }
    return count;
}

unsigned short
vrrp_filter_build_for_ranges(const struct vrrp_filter_range *ranges, size_t count, uint32_t offset,
                             struct sock_filter program[VRRP_FILTER_INSTRUCTIONS_MAX])
{
    struct bpf_writer bpf_writer = {program, 0};

    emit_statement(&bpf_writer, BPF_LD | BPF_W | BPF_ABS, offset);
    emit_binary_search(&bpf_writer, ranges, count);
    emit_statement(&bpf_writer, BPF_RET | BPF_K, 0);
    return bpf_writer.count;
}
