/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/jobs/hook_queue.h"

static bool is_same_change(const struct registry_hook_state_change *a,
                           const struct registry_hook_state_change *b)
{
    return a->state == b->state && a->changed_at_ns == b->changed_at_ns;
}

void registry_hook_queue_init(struct registry_hook_queue *queue,
                              struct registry_hook_state_change completed_change)
{
    *queue = (struct registry_hook_queue){.latest_change = completed_change,
                                          .current_change = completed_change,
                                          .have_all_programs_run = true};
}

void registry_hook_queue_push(struct registry_hook_queue *queue,
                              struct registry_hook_state_change change)
{
    if (is_same_change(&queue->latest_change, &change))
        return;
    /*
     * The new state change replaces one that is still waiting. If hook programs are running for an
     * older change, the remaining ones are skipped.
     */
    if (!is_same_change(&queue->latest_change, &queue->current_change))
        queue->skipped_change_count++;
    queue->latest_change = change;
}

bool registry_hook_queue_next_program(struct registry_hook_queue *queue, size_t program_count,
                                      size_t *ret_index)
{
    if (queue->is_program_running)
        return false;
    if (!is_same_change(&queue->latest_change, &queue->current_change)) {
        queue->current_change = queue->latest_change;
        queue->program_count = program_count;
        queue->program_index = 0;
        queue->have_all_programs_run = false;
    }
    if (queue->program_index >= queue->program_count)
        queue->have_all_programs_run = true;
    if (queue->have_all_programs_run)
        return false;
    queue->is_program_running = true;
    *ret_index = queue->program_index;
    return true;
}

void registry_hook_queue_record_exit(struct registry_hook_queue *queue)
{
    queue->is_program_running = false;
    queue->program_index++;
}

bool registry_hook_queue_is_idle(const struct registry_hook_queue *queue)
{
    return !queue->is_program_running && queue->have_all_programs_run &&
           is_same_change(&queue->latest_change, &queue->current_change);
}
