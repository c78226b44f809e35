#define _DEFAULT_SOURCE /* winsize */
#include "cli/monitor/top.h"

#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include "cli/monitor/ask.h"
#include "cli/monitor/top_frame.h"
#include "common/exit_codes.h"
#include "home/options.h"

#define EVERY_MS 1000

/* Other screen, cursor hidden; and back. */
#define ENTER "\033[?1049h\033[?25l"
#define LEAVE "\033[?25h\033[?1049l"

static volatile sig_atomic_t ended;

static void on_signal(int number)
{
    ended = number;
}

static struct node_top_size size_of(FILE *out)
{
    struct winsize w;
    /* One line is left free: a line break on the last would move all others. */
    if (ioctl(fileno(out), TIOCGWINSZ, &w) == 0 && w.ws_row > 1 && w.ws_col > 0)
        return (struct node_top_size){w.ws_row - 1u, w.ws_col};
    return (struct node_top_size){200, 200};
}

static void draw(const struct node_cli *cli, struct node_ask *ask, FILE *out)
{
    json_t *status = node_ask_status(ask);
    fputs("\033[H", out);
    if (status != NULL)
        node_top_frame(out, status, size_of(out), cli->color);
    else
        fprintf(out, "%.150s\033[K\nwaiting for it; q ends\033[K\n", ask->why);
    fputs("\033[J", out);
    fflush(out);
    json_decref(status);
}

/* False: a key that ends it, or the terminal is gone. */
static bool wait_key(void)
{
    struct pollfd in = {.fd = STDIN_FILENO, .events = POLLIN};
    char key = 0;
    if (poll(&in, 1, EVERY_MS) <= 0)
        return true;
    return read(STDIN_FILENO, &key, 1) == 1 && key != 'q' && key != 'Q' && key != 3;
}

static int show(const struct node_cli *cli, struct node_ask *ask, FILE *out)
{
    static const int SIGNALS[] = {SIGINT, SIGTERM, SIGHUP};
    struct sigaction action = {.sa_handler = on_signal}; /* no SA_RESTART: poll ends */
    struct termios before, now;
    bool typed = tcgetattr(STDIN_FILENO, &before) == 0;
    ended = 0;
    for (size_t i = 0; i < sizeof SIGNALS / sizeof SIGNALS[0]; i++)
        sigaction(SIGNALS[i], &action, NULL);
    if (typed) {
        now = before;
        now.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
        (void)tcsetattr(STDIN_FILENO, TCSANOW, &now);
    }
    fputs(ENTER, out);
    do
        draw(cli, ask, out);
    while (wait_key() && ended == 0);
    fputs(LEAVE, out);
    fflush(out);
    if (typed)
        (void)tcsetattr(STDIN_FILENO, TCSANOW, &before);
    return ended == 0 ? NODE_EXIT_OK : 128 + (int)ended;
}

int node_top_run(FILE *out, FILE *err, int argc, char **argv)
{
    static const struct node_cli_spec SPEC = {
        .command = "top",
        .usage = "usage: tandem top\n\nThe node at [ops] listen, drawn again every second; q ends "
                 "it."};
    struct node_cli cli;
    struct node_ask ask;
    int code = node_cli_parse(&cli, &SPEC, out, err, argc, argv);
    if (code == NODE_EXIT_OK && !cli.help)
        code = node_cli_load(&cli, err);
    if (code == NODE_EXIT_OK && !cli.help)
        code = node_ask_init(&ask, &cli, err);
    if (code == NODE_EXIT_OK && !cli.help) {
        json_t *status = node_ask_status(&ask);
        if (status == NULL)
            code = node_cli_fail(&cli, err, NODE_EXIT_UNAVAILABLE, "%s", ask.why);
        else if (isatty(fileno(out)) == 1 && isatty(STDIN_FILENO) == 1)
            code = show(&cli, &ask, out);
        else
            node_top_frame(out, status, size_of(out), false);
        json_decref(status);
        node_ask_reset(&ask);
    }
    node_cli_free(&cli);
    return code;
}
