using System.Text;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Tests.Fakes;

namespace ShardedKv.Node.Tests.Http;

/// <summary>Requests that an application's server or routing would answer before the store sees them.</summary>
public class StandAloneTargetTests
{
    [Theory]
    [InlineData("../../x/./y", "../../x/./y")]
    [InlineData("%00", "\0")]
    [InlineData("a%00b%00%00", "a\0b\0\0")]
    [InlineData("~0%00~", "~0\0~")]
    public async Task Zero_bytes_and_leading_dots_belong_to_the_key(string path, string key)
    {
        await using var served = await ServedDoor.StartAsync();

        var answer = await served.AskAsync($"GET /v1/kv/{path} HTTP/1.1\r\nHost: x\r\n\r\n");

        Assert.Equal(404, answer.Status);
        Assert.Equal(key, Encoding.Latin1.GetString(Assert.Single(served.Door.Requests).Key.Span));
    }

    [Theory]
    [InlineData("/v1/kv/%~0", 400, "malformed-percent-encoding")]
    [InlineData("/v1/kv/%00%~0", 400, "malformed-percent-encoding")]
    [InlineData("/v2/kv/k", 404, "no-such-resource")]
    [InlineData("/", 404, "no-such-resource")]
    public async Task What_is_wrong_with_a_target_is_named(string target, int status, string name)
    {
        await using var served = await ServedDoor.StartAsync();

        var answer = await served.AskAsync($"GET {target} HTTP/1.1\r\nHost: x\r\n\r\n");

        Assert.Equal(status, answer.Status);
        Assert.Contains($"urn:sharded-kv:problem:{name}\"", answer.Body, StringComparison.Ordinal);
        Assert.Empty(served.Door.Requests);
    }

    [Fact]
    public async Task The_longest_key_fits_into_the_request_line_percent_encoded()
    {
        await using var served = await ServedDoor.StartAsync();

        var fits = await served.AskAsync($"GET /v1/kv/{string.Concat(Enumerable.Repeat("%00", 4096))} HTTP/1.1\r\nHost: x\r\n\r\n");
        var beyond = await served.AskAsync($"GET /v1/kv/{new string('k', 4097)} HTTP/1.1\r\nHost: x\r\n\r\n");
        var line = await served.AskAsync($"GET /v1/kv/{new string('k', 17_000)} HTTP/1.1\r\nHost: x\r\n\r\n");

        Assert.Equal(404, fits.Status);
        Assert.Equal(new byte[4096], Assert.Single(served.Door.Requests).Key.Memory.ToArray());
        Assert.Equal(413, beyond.Status);
        Assert.Equal(414, line.Status);
    }

    [Fact]
    public async Task An_announced_body_over_the_limit_is_refused_before_it_is_sent()
    {
        await using var served = await ServedDoor.StartAsync();

        var answer = await served.AskAsync("POST /v1/kv/k?op=append HTTP/1.1\r\nHost: x\r\nContent-Length: 1048577\r\nExpect: 100-continue\r\n\r\n");

        Assert.Equal((413, "close"), (answer.Status, answer.Header("Connection")));
        Assert.Contains("problem:value-too-large", answer.Body, StringComparison.Ordinal);
        Assert.Empty(served.Door.Requests);
    }

    [Fact]
    public async Task Requests_for_many_keys_take_post_and_announced_bodies_within_their_bounds()
    {
        await using var served = await ServedDoor.StartAsync();

        Assert.Equal(405, (await served.AskAsync("GET /v1/get-many HTTP/1.1\r\nHost: x\r\n\r\n")).Status);
        var long1 = await served.AskAsync($"POST /v1/get-many HTTP/1.1\r\nHost: x\r\nContent-Length: {(2 * GetMany.KeyBytesMax) + 1}\r\n\r\n[");
        var long2 = await served.AskAsync($"POST /v1/put-many HTTP/1.1\r\nHost: x\r\nContent-Length: {(2 * PutMany.BytesMax) + 1}\r\n\r\n[");

        Assert.Equal((413, 413), (long1.Status, long2.Status));
        Assert.Contains("at most 16777216 bytes. Split it into smaller requests", long2.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_absolute_form_of_a_target_is_taken()
    {
        await using var served = await ServedDoor.StartAsync();

        var answer = await served.AskAsync($"GET {served.Address}v1/kv/a%00//b HTTP/1.1\r\nHost: {served.Address.Authority}\r\n\r\n");

        Assert.Equal(404, answer.Status);
        Assert.Equal("a\0//b", Encoding.Latin1.GetString(Assert.Single(served.Door.Requests).Key.Span));
    }
}
