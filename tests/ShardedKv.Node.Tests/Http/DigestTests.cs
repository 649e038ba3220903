using System.Security.Cryptography;
using System.Text;
using ShardedKv.Node.Tests.Fakes;
using ShardedKv.TestKit;

namespace ShardedKv.Node.Tests.Http;

/// <summary>A digest is never passed over, and answers about large values say what caches and downloads need.</summary>
public abstract class DigestTests(Serving serving)
{
    private const string OfNothing = "47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=";

    private static readonly string Large = new('v', 1_200_000);

    [Theory]
    [InlineData("Repr-Digest: sha-256=:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855:")]
    [InlineData("Repr-Digest: sha-256=" + OfNothing)]
    [InlineData("Content-Digest: md5=:AAAA:, SHA-256=:short:")]
    public async Task A_digest_that_cannot_be_read_is_refused(string header)
    {
        await using var served = await ServedDoor.StartAsync(serving);

        var answer = await served.AskAsync(Request("PUT /v1/kv/k", header, "v"));

        Assert.Equal(400, answer.Status);
        Assert.Contains("problem:malformed-digest", answer.Body, StringComparison.Ordinal);
        Assert.Empty(served.Door.Requests);
    }

    [Fact]
    public async Task Every_body_is_compared_with_its_digest()
    {
        await using var served = await ServedDoor.StartAsync(serving);
        string[] lines =
        [
            "PUT /v1/kv/k", "POST /v1/kv/k?op=append", "POST /v1/batch", "POST /v1/transaction", "POST /v1/put-many",
            "POST /v1/lock", "POST /v1/controller/move", "POST /v1/shards/0/restore",
        ];

        foreach (var line in lines)
        {
            var answer = await served.AskAsync(Request(line, $"Content-Digest: sha-256=:{OfNothing}:", "[]"));

            Assert.Equal((line, 409), (line, answer.Status));
        }

        Assert.Empty(served.Door.Requests);
        var right = $"Content-Digest: sha-512=:AAAA:, sha-256=:{DigestOf("v").TrimEnd('=')}:;note=1";
        Assert.Equal(204, (await served.AskAsync(Request("PUT /v1/kv/k", right, "v"))).Status);
    }

    [Fact]
    public async Task A_large_value_is_stored_whole_and_only_with_the_right_digest()
    {
        await using var served = await StartWithRegionAsync();
        using var http = new HttpClient { BaseAddress = served.Address };

        var wrong = await served.AskAsync(Request("PUT /v1/kv/k", $"Content-Digest: sha-256=:{OfNothing}:", Large));
        var absent = await served.AskAsync("GET /v1/kv/k HTTP/1.1\r\nHost: x\r\n\r\n");
        var right =
            await served.AskAsync(Request("PUT /v1/kv/k", $"Content-Digest: sha-256=:{DigestOf(Large)}:", Large));

        Assert.Equal((409, 404, 204), (wrong.Status, absent.Status, right.Status));
        Assert.Equal(Large, await http.GetStringAsync("/v1/kv/k"));
    }

    [Fact]
    public async Task A_range_beyond_the_end_is_told_the_length_and_no_cache_mixes_up_head_and_value()
    {
        await using var served = await StartWithRegionAsync();
        var tag = (await served.AskAsync(Request("PUT /v1/kv/k", "Accept: */*", Large))).Header("ETag");

        var beyond = await GetAsync("Range: bytes=1200000-");
        var part = await GetAsync("Range: bytes=0-0");
        var same = await GetAsync($"If-None-Match: {tag}");
        var head = await GetAsync($"Object: head\r\nIf-None-Match: {tag}");

        Assert.Equal((416, "bytes */1200000"), (beyond.Status, beyond.Header("Content-Range")));
        Assert.Equal((206, "Object"), (part.Status, part.Header("Vary")));
        Assert.Equal((304, "Object"), (same.Status, same.Header("Vary")));
        Assert.Equal((200, "Object", "no-store"), (head.Status, head.Header("Vary"), head.Header("Cache-Control")));

        Task<RawResponse> GetAsync(string header) =>
            served.AskAsync($"GET /v1/kv/k HTTP/1.1\r\nHost: x\r\n{header}\r\n\r\n");
    }

    private static string DigestOf(string body) =>
        Convert.ToBase64String(SHA256.HashData(Encoding.ASCII.GetBytes(body)));

    private static string Request(string line, string header, string body) =>
        $"{line} HTTP/1.1\r\nHost: x\r\n{header}\r\nContent-Length: {body.Length}\r\n\r\n{body}";

    private async Task<ServedDoor> StartWithRegionAsync()
    {
        var served = await ServedDoor.StartAsync(serving);
        var region = new KvTestRegion();
        served.Door.Instead = (request, deadline, cancellation) => region.AskAsync(request, deadline, cancellation);
        return served;
    }
}
