/* Count the starts in /data/starts, and answer every request with that number. */
#include <err.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

static int count_start(void) {
    int starts;
    FILE *file = fopen("/data/starts", "r");
    if (!file || fscanf(file, "%d", &starts) != 1 || fclose(file))
        err(1, "cannot read /data/starts");
    file = fopen("/data/starts.new", "w");
    if (!file || fprintf(file, "%d\n", ++starts) < 0 || fclose(file) || rename("/data/starts.new", "/data/starts"))
        err(1, "cannot write /data/starts");
    return starts;
}

static void answer(int client, int starts) {
    char line[8192];
    FILE *request = fdopen(client, "r");
    while (request && fgets(line, sizeof line, request))
        if (line[0] == '\r') {
            dprintf(client, "HTTP/1.0 200 OK\r\nContent-Type: text/plain\r\n\r\nstart %d\n", starts);
            return;
        }
}

int main(void) {
    int starts = count_start(), server = socket(AF_INET, SOCK_STREAM, 0);
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(80)};
    if (bind(server, (struct sockaddr *)&address, sizeof address) || listen(server, 64))
        err(1, "cannot listen on port 80");
    signal(SIGCHLD, SIG_IGN);
    for (;;) {
        int client = accept(server, NULL, NULL);
        if (client >= 0 && fork() == 0) {
            answer(client, starts);
            return 0;
        }
        close(client);
    }
}
