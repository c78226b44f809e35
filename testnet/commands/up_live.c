/* The lines in which `tandem testnet up` shows its start, and then the running network. */
#define _POSIX_C_SOURCE 200809L
#include <stdlib.h>
#include <sys/ioctl.h>

#include "base/core/assert.h"
#include "common/exit_codes.h"
#include "testnet/commands/up_internal.h"

#define LINE_MS 2000     /* without a terminal */
#define TERMINAL_MS 1000 /* with one */
#define COLUMNS 80u      /* of one that does not say */

/* As much of each line as the terminal is wide: one that wraps could not be drawn over. */
static void put_cut(FILE *out, const char *text)
{
    struct winsize size;
    uint32_t column = 0;
    uint32_t width =
        ioctl(fileno(out), TIOCGWINSZ, &size) == 0 && size.ws_col > 1 ? size.ws_col : COLUMNS;
    for (; *text != '\0'; text++) {
        if (*text == '\n')
            column = 0;
        else if (((unsigned char)*text & 0xC0u) != 0x80u) /* a letter begins */
            column++;
        if (column < width)
            fputc(*text, out);
    }
}

void up_progress(struct up *u, const char *text)
{
    up_progress_clear(u);
    if (u->terminal)
        put_cut(u->out, text);
    else
        fprintf(u->out, "%s\n", text);
    fflush(u->out);
}

void up_progress_clear(struct up *u)
{
    if (!u->terminal)
        return;
    fputs("\r\033[J", u->out);
    fflush(u->out);
}

static void show_live(struct up *u, struct testnet_live *l, uint32_t turn)
{
    static const char *const wheel[] = {"⠧", "⠏", "⠛", "⠹", "⠼", "⠶"};
    char *text = NULL;
    size_t len;
    testnet_live_look(l);
    FILE *f = open_memstream(&text, &len);
    TD_ASSERT(f != NULL);
    if (u->terminal)
        fprintf(f, "%s ", wheel[turn % 6u]);
    testnet_live_print(l, f);
    if (u->net.has_l1) {
        fputs("\n  ", f);
        testnet_live_l1(&u->net, f);
    }
    const bool closed = fclose(f) == 0;
    TD_ASSERT(closed); /* memory only */
    if (u->terminal) {
        fputs("\r\033[J", u->out);
        put_cut(u->out, text);
        fputs(u->net.has_l1 ? "\r\033[A" : "", u->out);
    } else {
        fprintf(u->out, "%s\n", text);
    }
    fflush(u->out);
    free(text);
}

int up_run_live(struct up *u, struct testnet_live *l)
{
    for (uint32_t turn = 0; !u->stop && (u->living > 0 || u->net.faults || u->restarts.count > 0);
         turn++) {
        up_follow_faults(u);
        up_restart(u);
        show_live(u, l, turn);
        up_wait_signals(u, u->terminal ? TERMINAL_MS : LINE_MS);
    }
    if (u->terminal)
        fputs(u->net.has_l1 ? "\n\n" : "\n", u->out);
    return u->stop ? NODE_EXIT_OK : NODE_EXIT_CHECK_FAILED;
}
