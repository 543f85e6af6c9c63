/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/system/terminal/prompt.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "base/cleanup.h"

#define NO_ANSWER "no input was given; nothing was changed"
#define BLANKS    " \t\r"

bool setup_prompt_has_terminal(void)
{
    return isatty(STDIN_FILENO);
}

bool setup_prompt_is_interactive(const struct setup_options *options)
{
    return !options->assume_yes && setup_prompt_has_terminal();
}

/*
 * Reads one line from standard input with read(2), because stdio's buffer would keep a copy of a
 * secret.
 */
static bool read_line(char *line, size_t size_bytes)
{
    size_t used_bytes = 0;
    char byte = '\0';

    while (used_bytes < size_bytes && read(STDIN_FILENO, &byte, 1) == 1 && byte != '\n')
        line[used_bytes++] = byte;
    if (byte != '\n' || used_bytes == size_bytes)
        return false;
    line[used_bytes] = '\0';
    return true;
}

/* A pasted answer often has blanks around it. Returns the start of the answer within `line`. */
static char *trim_blanks(char *line)
{
    size_t length = strlen(line);

    while (length > 0 && strchr(BLANKS, line[length - 1]))
        line[--length] = '\0';
    return line + strspn(line, BLANKS);
}

int setup_prompt_text(const char *prompt, char *answer, size_t size_bytes, struct err *err)
{
    char line[2048];

    if (answer[0])
        printf("%s [%s]: ", prompt, answer);
    else
        printf("%s: ", prompt);
    fflush(stdout);
    if (!read_line(line, sizeof(line)))
        return err_set(err, ECANCELED, NO_ANSWER);
    const char *text = trim_blanks(line);
    if (strlen(text) >= size_bytes)
        return err_set(err, ECANCELED, "the answer is longer than %zu bytes; nothing was changed",
                       size_bytes - 1);
    if (text[0] != '\0')
        memcpy(answer, text, strlen(text) + 1);
    return 0;
}

static void handle_interrupt(int signal_number)
{
    (void)signal_number; /* The handler exists only to interrupt read(). */
}

int setup_prompt_secret(const char *prompt, char *answer, size_t size_bytes, struct err *err)
{
    /* No SA_RESTART, so that SIGINT interrupts read(). */
    const struct sigaction action = {.sa_handler = handle_interrupt};
    struct sigaction old_action;
    struct termios saved_termios, no_echo_termios;

    if (tcgetattr(STDIN_FILENO, &saved_termios) < 0)
        return err_set(err, ECANCELED, NO_ANSWER);
    no_echo_termios = saved_termios;
    no_echo_termios.c_lflag &= ~(tcflag_t)ECHO;
    sigaction(SIGINT, &action, &old_action);
    /*
     * Turn echo off before printing the prompt, because TCSAFLUSH discards pending input and would
     * drop a fast answer.
     */
    const bool echo_disabled = tcsetattr(STDIN_FILENO, TCSAFLUSH, &no_echo_termios) == 0;
    printf("%s: ", prompt);
    fflush(stdout);
    const bool has_read_line = echo_disabled && read_line(answer, size_bytes);
    tcsetattr(STDIN_FILENO, TCSAFLUSH, &saved_termios);
    sigaction(SIGINT, &old_action, NULL);
    putchar('\n');
    return has_read_line ? 0 : err_set(err, ECANCELED, NO_ANSWER);
}

bool setup_prompt_confirm(const char *question, bool is_default_yes)
{
    char line[64];

    for (;;) {
        printf("%s [%s] ", question, is_default_yes ? "Y/n" : "y/N");
        fflush(stdout);
        const char *text = read_line(line, sizeof(line)) ? trim_blanks(line) : "no";
        if (strcasecmp(text, "n") == 0 || strcasecmp(text, "no") == 0)
            return false;
        if (strcasecmp(text, "y") == 0 || strcasecmp(text, "yes") == 0)
            return true;
        if (text[0] == '\0')
            return is_default_yes;
    }
}

bool setup_prompt_confirm_if_interactive(const struct setup_options *options, const char *question,
                                         bool is_default_yes)
{
    return setup_prompt_is_interactive(options) && setup_prompt_confirm(question, is_default_yes);
}

int setup_prompt_confirm_plan(const struct setup_options *options, const char *question,
                              struct err *err)
{
    if (options->dry_run || options->assume_yes || setup_prompt_confirm(question, false))
        return 0;
    return err_set(err, ECANCELED, "nothing was changed");
}

bool setup_prompt_reopen_terminal(void)
{
    CLEANUP(cleanup_close) const int fd = open("/dev/tty", O_RDONLY | O_CLOEXEC);

    return isatty(STDOUT_FILENO) && fd >= 0 && dup2(fd, STDIN_FILENO) >= 0;
}

const char *setup_prompt_get_sudo_prefix(void)
{
    return getenv("SUDO_UID") ? "sudo " : "";
}
