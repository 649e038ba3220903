using ShardedKv.Node.Tests.Fakes;

namespace ShardedKv.Node.Tests.Http;

public class ConsoleEndpointTests
{
    [Fact]
    public async Task The_page_is_sent_once_and_runs_nothing_but_its_own_scripts()
    {
        await using var served = await ServedDoor.StartAsync();

        var page = await served.AskAsync("GET /console/ HTTP/1.1\r\nHost: localhost\r\n\r\n");
        var again = await served.AskAsync($"GET /console/ HTTP/1.1\r\nHost: localhost\r\nIf-None-Match: {page.Header("ETag")}\r\n\r\n");

        Assert.Equal((200, "text/html; charset=utf-8"), (page.Status, page.Header("Content-Type")));
        Assert.StartsWith("<!doctype html>", page.Body, StringComparison.Ordinal);
        Assert.StartsWith("default-src 'self';", page.Header("Content-Security-Policy"), StringComparison.Ordinal);
        Assert.Equal((304, ""), (again.Status, again.Body));
    }

    [Theory]
    [InlineData("/console", "*/*", 302)]
    [InlineData("/", "text/html,*/*", 302)]
    [InlineData("/", "*/*", 404)]
    [InlineData("/console/nothing.js", "*/*", 404)]
    [InlineData("/console/../console/index.html", "*/*", 404)]
    public async Task What_lies_beside_the_page_leads_there_or_nowhere(string path, string accept, int status)
    {
        await using var served = await ServedDoor.StartAsync();

        var answer = await served.AskAsync($"GET {path} HTTP/1.1\r\nHost: localhost\r\nAccept: {accept}\r\n\r\n");

        Assert.Equal((status, status == 302 ? "console/" : null), (answer.Status, answer.Header("Location")));
    }
}
