using ShardedKv.Node.Tests.Fakes;

namespace ShardedKv.Node.Tests.Http;

public class BrowserGuardTests
{
    private const string Browser = "User-Agent: Mozilla/5.0\r\nAccept-Language: en\r\n";

    [Theory]
    [InlineData("curl asks by any name", "Host: kv.internal\r\nUser-Agent: curl/8\r\n")]
    [InlineData("Node.js does, too", "Host: kv.internal\r\nUser-Agent: node\r\nAccept-Language: *\r\nSec-Fetch-Mode: cors\r\n")]
    [InlineData(
        "PowerShell does, too", "Host: skv:8080\r\nUser-Agent: Mozilla/5.0 (Linux; en-US) PowerShell/7.5.0\r\n")]
    [InlineData("the console's own script", "Host: localhost:8080\r\nSec-Fetch-Site: same-origin\r\nSec-Fetch-Mode: cors\r\nOrigin: http://localhost:8080\r\n" + Browser)]
    [InlineData("the same behind a proxy with TLS", "Host: shop.example\r\nSec-Fetch-Site: same-origin\r\nSec-Fetch-Mode: cors\r\n" + Browser)]
    [InlineData("the same on a machine elsewhere", "Host: 10.0.0.1:8080\r\nOrigin: http://10.0.0.1:8080\r\n" + Browser)]
    [InlineData("an address of version 6", "Host: [fd00::1]:8080\r\n" + Browser)]
    [InlineData("a person who follows a link", "Host: localhost\r\nSec-Fetch-Site: cross-site\r\nSec-Fetch-Mode: navigate\r\nSec-Fetch-Dest: document\r\n" + Browser)]
    [InlineData("a name from the settings", "Host: KV1.example:8080\r\n" + Browser)]
    [InlineData("the node's own name", "Host: n1.example:8080\r\nOrigin: http://n1.example:8080\r\n" + Browser)]
    [InlineData("a page that a proxy serves under such a name", "Host: 127.0.0.1:8080\r\nOrigin: http://kv1.example\r\n" + Browser)]
    public async Task Programs_people_and_the_nodes_own_pages_are_answered(string who, string headers)
    {
        await using var served = await ServedDoor.StartAsync(browserHosts: "kv1.example");

        var answer = await served.AskAsync($"PUT /v1/kv/a HTTP/1.1\r\n{headers}Content-Length: 1\r\n\r\nb");
        if (headers.Contains("navigate", StringComparison.Ordinal))
        {
            Assert.True(answer.Status == 403, $"{who}: links only show, and do not write");
            answer = await served.AskAsync($"GET /v1/status HTTP/1.1\r\n{headers}\r\n");
        }

        Assert.True(answer.Status is 200 or 204, $"{who}: {answer.Status} {answer.Body}");
    }

    [Theory]
    [InlineData("other-site", "a page from elsewhere", "Host: 127.0.0.1:8080\r\nSec-Fetch-Site: cross-site\r\nSec-Fetch-Mode: no-cors\r\n" + Browser)]
    [InlineData("other-site", "another port of this machine", "Host: localhost:8080\r\nSec-Fetch-Site: same-site\r\nSec-Fetch-Mode: cors\r\nOrigin: http://localhost:3000\r\n" + Browser)]
    [InlineData("other-site", "a frame in a page from elsewhere", "Host: localhost\r\nSec-Fetch-Site: cross-site\r\nSec-Fetch-Mode: navigate\r\nSec-Fetch-Dest: iframe\r\n" + Browser)]
    [InlineData("other-site", "a browser that tells the origin alone", "Host: 10.0.0.1:8080\r\nOrigin: http://10.0.0.2:8080\r\n")]
    [InlineData("other-site", "a page that hides its origin", "Host: 10.0.0.1:8080\r\nOrigin: null\r\n")]
    [InlineData("other-site", "another server under the machine's own name", "Host: 10.0.0.1:8080\r\nOrigin: http://localhost:3000\r\n")]
    [InlineData("other-site", "another server under the node's own name", "Host: n1.example:8080\r\nOrigin: http://n1.example:3000\r\n")]
    [InlineData("unknown-host", "a site that was given this node's address", "Host: site.example:8080\r\n" + Browser)]
    [InlineData("unknown-host", "the same, pretending to be a program", "Host: site.example:8080\r\nUser-Agent: curl/8\r\nAccept-Language: \r\n")]
    [InlineData("unknown-host", "the same, pretending to be PowerShell",
        "Host: site.example\r\nUser-Agent: PowerShell/7\r\nAccept-Language: en\r\n")]
    [InlineData("unknown-host", "the same, writing", "Host: site.example:8080\r\nOrigin: http://site.example:8080\r\n")]
    public async Task Pages_of_other_sites_neither_read_nor_write(string problem, string who, string headers)
    {
        await using var served = await ServedDoor.StartAsync();

        var write = await served.AskAsync($"PUT /v1/kv/a HTTP/1.1\r\n{headers}Content-Length: 1\r\n\r\nb");
        var read = await served.AskAsync($"GET /v1/kv/a HTTP/1.1\r\n{headers}\r\n");

        Assert.True((write.Status, read.Status) == (403, 403), $"{who}: {write.Status}, {read.Status}");
        Assert.Contains($"urn:sharded-kv:problem:{problem}", read.Body, StringComparison.Ordinal);
        Assert.Equal("same-origin", read.Header("Cross-Origin-Resource-Policy"));
        Assert.Empty(served.Door.Requests);
    }
}
