/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/filter.h"

#include <assert.h>
#include <sys/socket.h>

#define VRID_OFFSET         1
#define ACCEPT_PACKET       UINT32_MAX
#define IP_HEADER_OFFSET    0
#define LEAF_INSTRUCTIONS   4 /* Instructions per range. */
#define BRANCH_INSTRUCTIONS 2 /* Instructions per branch of the binary search. */
/* Stack size, enough for a binary search over VRRP_FILTER_RANGES ranges. */
#define SEARCH_DEPTH_MAX 16

struct writer {
    struct sock_filter *program;
    unsigned short count;
};

void vrrp_filter_add(struct vrrp_filter_vrids *vrids, uint8_t vrid)
{
    vrids->words[vrid / VRRP_FILTER_WORD_BITS] |= UINT32_C(1) << vrid % VRRP_FILTER_WORD_BITS;
}

bool vrrp_filter_has(const struct vrrp_filter_vrids *vrids, uint8_t vrid)
{
    return vrids->words[vrid / VRRP_FILTER_WORD_BITS] >> vrid % VRRP_FILTER_WORD_BITS & 1;
}

static void emit(struct writer *writer, struct sock_filter instruction)
{
    writer->program[writer->count++] = instruction;
}

/* Ranges [first, end) that are still to be emitted, and the jump that leads to them. */
struct part {
    size_t first, end;
    unsigned short jump;
};

/* Accepts a number in the range; any other number continues at instruction `miss`. */
static void emit_leaf(struct writer *writer, const struct vrrp_filter_range *range, size_t miss)
{
    emit(writer, (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K, range->first, 0, 1));
    emit(writer, (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JGT | BPF_K, range->last, 0, 1));
    emit(writer,
         (struct sock_filter)BPF_STMT(BPF_JMP | BPF_JA, (uint32_t)(miss - writer->count - 1)));
    emit(writer, (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, ACCEPT_PACKET));
}

/*
 * Emits a binary search for register A in the ranges. A number in no range falls through to the
 * next instruction.
 */
static void emit_search(struct writer *writer, const struct vrrp_filter_range *ranges, size_t count)
{
    const size_t miss =
        writer->count + count * (LEAF_INSTRUCTIONS + BRANCH_INSTRUCTIONS) - BRANCH_INSTRUCTIONS;
    struct part parts[SEARCH_DEPTH_MAX] = {{0, count, 0}};
    size_t depth = count > 0;

    assert(count <= VRRP_FILTER_RANGES);
    while (depth > 0) {
        struct part part = parts[--depth];

        /*
         * Conditional jumps reach only 255 instructions, so an unconditional jump leads to the
         * upper half.
         */
        if (part.first > 0)
            writer->program[part.jump].k = (uint32_t)(writer->count - part.jump - 1);
        while (part.end - part.first > 1) {
            const size_t middle = part.first + (part.end - part.first) / 2;

            emit(writer, (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K,
                                                      ranges[middle].first, 0, 1));
            parts[depth++] = (struct part){middle, part.end, writer->count};
            emit(writer, (struct sock_filter)BPF_STMT(BPF_JMP | BPF_JA, 0));
            part.end = middle;
        }
        emit_leaf(writer, &ranges[part.first], miss);
    }
}

/*
 * A packet too short to have a VRID is accepted so that it can be counted; reading past its end
 * would drop it.
 */
static void load_vrid(struct writer *writer, uint8_t family)
{
    if (family == AF_INET6)
        emit(writer, (struct sock_filter)BPF_STMT(BPF_LDX | BPF_IMM, 0));
    else
        emit(writer, (struct sock_filter)BPF_STMT(BPF_LDX | BPF_B | BPF_MSH, IP_HEADER_OFFSET));
    emit(writer, (struct sock_filter)BPF_STMT(BPF_LD | BPF_W | BPF_LEN, 0));
    emit(writer, (struct sock_filter)BPF_STMT(BPF_ALU | BPF_SUB | BPF_X, 0));
    /*
     * If the header is longer than the packet, the difference wraps around and the load drops the
     * packet. The kernel's IP layer has already discarded such packets.
     */
    emit(writer, (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JGT | BPF_K, VRID_OFFSET, 1, 0));
    emit(writer, (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, ACCEPT_PACKET));
    emit(writer, (struct sock_filter)BPF_STMT(BPF_LD | BPF_B | BPF_IND, VRID_OFFSET));
}

static void emit_sample(struct writer *writer)
{
    emit(writer, (struct sock_filter)BPF_STMT(BPF_LD | BPF_W | BPF_ABS,
                                              (uint32_t)SKF_AD_OFF + SKF_AD_RANDOM));
    emit(writer, (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K,
                                              VRRP_FILTER_SAMPLE_RATE - 1, 1, 0));
    emit(writer, (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, ACCEPT_PACKET));
    emit(writer, (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, 0));
}

unsigned short vrrp_filter_build(const struct vrrp_filter_vrids *vrids, uint8_t family,
                                 struct sock_filter program[VRRP_FILTER_INSTRUCTIONS])
{
    struct vrrp_filter_range ranges[VRRP_FILTER_RANGES] = {{0, 0}};
    struct writer writer = {program, 0};
    size_t count = 0;

    for (uint32_t vrid = 0; vrid < VRRP_FILTER_VRIDS; vrid++) {
        if (!vrrp_filter_has(vrids, (uint8_t)vrid))
            continue;
        if (count == 0 || ranges[count - 1].last + 1 < vrid)
            ranges[count++].first = vrid;
        ranges[count - 1].last = vrid;
    }
    load_vrid(&writer, family);
    emit_search(&writer, ranges, count);
    emit_sample(&writer);
    return writer.count;
}

static size_t merge_close_ranges(struct vrrp_filter_range *ranges, size_t count, uint32_t gap)
{
    size_t kept = 0;

    for (size_t i = 1; i < count; i++)
        if (ranges[i].first - ranges[kept].last <= gap)
            ranges[kept].last = ranges[i].last;
        else
            ranges[++kept] = ranges[i];
    return count == 0 ? 0 : kept + 1;
}

size_t vrrp_filter_merge_ranges(const uint32_t *numbers, size_t count,
                                struct vrrp_filter_range *ranges)
{
    uint32_t gap = 1;

    for (size_t i = 0; i < count; i++)
        ranges[i] = (struct vrrp_filter_range){numbers[i], numbers[i]};
    count = merge_close_ranges(ranges, count, gap);
    while (count > VRRP_FILTER_RANGES) {
        gap = gap > UINT32_MAX / 2 ? UINT32_MAX : gap * 2;
        count = merge_close_ranges(ranges, count, gap);
    }
    return count;
}

unsigned short vrrp_filter_build_ranges(const struct vrrp_filter_range *ranges, size_t count,
                                        uint32_t offset,
                                        struct sock_filter program[VRRP_FILTER_INSTRUCTIONS])
{
    struct writer writer = {program, 0};

    emit(&writer, (struct sock_filter)BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offset));
    emit_search(&writer, ranges, count);
    emit(&writer, (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, 0));
    return writer.count;
}
