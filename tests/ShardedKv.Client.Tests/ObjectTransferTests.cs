using System.Security.Cryptography;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;
using ShardedKv.TestKit;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Client.Tests;

/// <summary>Bodies that are too large for a value, with an everyday client.</summary>
public sealed class ObjectTransferTests : IAsyncLifetime
{
    private static readonly byte[] Bytes = BytesOf(3_000_017);

    private readonly KvTestRegion _region = new();
    private StoreInProcess _node = null!;
    private HttpClient _http = null!;

    public async Task InitializeAsync()
    {
        _node = await StoreInProcess.StartAsync(1);
        _node.Region = _region;
        _http = new HttpClient { BaseAddress = _node.Address };
    }

    public async Task DisposeAsync()
    {
        _http.Dispose();
        await _node.DisposeAsync();
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public async Task A_large_body_is_put_and_got_as_a_small_one_is(bool isChunked)
    {
        using var put = new HttpRequestMessage(HttpMethod.Put, "v1/kv/disk.img?expires-after=1h") { Content = new ByteArrayContent(Bytes) };
        put.Headers.TransferEncodingChunked = isChunked;
        put.Headers.Add("Repr-Digest", $"sha-256=:{Convert.ToBase64String(SHA256.HashData(Bytes))}:");
        using var done = await _http.SendAsync(put);
        Assert.Equal(204, (int)done.StatusCode);

        using var got = await _http.GetAsync("v1/kv/disk.img");

        Assert.Equal(Bytes, await got.Content.ReadAsByteArrayAsync());
        Assert.Equal(done.Headers.ETag, got.Headers.ETag);
        Assert.Equal(put.Headers.GetValues("Repr-Digest"), got.Headers.GetValues("Repr-Digest"));
        Assert.Matches(@"^(35\d{5}|3600000)ms$", got.Headers.GetValues("Expires-In").Single());
        using var head = await _http.SendAsync(new HttpRequestMessage(HttpMethod.Head, "v1/kv/disk.img"));
        Assert.Equal((Bytes.Length, 0), (head.Content.Headers.ContentLength, (await head.Content.ReadAsByteArrayAsync()).Length));
        using var same = new HttpRequestMessage(HttpMethod.Get, "v1/kv/disk.img");
        same.Headers.IfNoneMatch.Add(got.Headers.ETag!);
        Assert.Equal(304, (int)(await _http.SendAsync(same)).StatusCode);
    }

    [Theory]
    [InlineData("bytes=0-0", 0, 1), InlineData("bytes=262143-262145", 262_143, 3), InlineData("bytes=2999999-", 2_999_999, 18)]
    [InlineData("bytes=-17", 3_000_000, 17), InlineData("bytes=5-99999999", 5, 3_000_012)]
    public async Task A_range_of_it_is_got(string range, int from, int length)
    {
        await _region.PutObjectAsync(Key.FromText("k"), new MemoryStream(Bytes));

        using var got = await GetAsync(range);

        Assert.Equal((206, $"bytes {from}-{from + length - 1}/{Bytes.Length}"), ((int)got.StatusCode, got.Content.Headers.GetValues("Content-Range").Single()));
        Assert.Equal(Bytes[from..(from + length)], await got.Content.ReadAsByteArrayAsync());
    }

    [Theory]
    [InlineData("bytes=3000017-", 416), InlineData("bytes=-0", 416), InlineData("bytes=0-1,5-6", 200), InlineData("bytes=7-5", 200), InlineData("lines=1-2", 200)]
    public async Task What_is_no_range_of_it_gets_the_whole_or_a_reason(string range, int status)
    {
        await _region.PutObjectAsync(Key.FromText("k"), new MemoryStream(Bytes));

        using var got = await GetAsync(range);

        Assert.Equal(status, (int)got.StatusCode);
    }

    [Fact]
    public async Task An_upload_that_broke_off_goes_on_from_where_it_is()
    {
        var breaks = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var broken = PutAsync(new BreakingContent(Bytes, 2_000_000, breaks.Task));
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        var offset = 0;
        while (offset == 0 && await timer.WaitForNextTickAsync(patience.Token))
        {
            using var ask = new HttpRequestMessage(HttpMethod.Post, "v1/kv/k?op=offset") { Headers = { { "Idempotency-Key", "u-1" } } };
            using var told = await _http.SendAsync(ask);
            offset = int.Parse(await told.Content.ReadAsStringAsync(), System.Globalization.CultureInfo.InvariantCulture);
        }

        breaks.SetResult();
        await Assert.ThrowsAnyAsync<Exception>(() => broken);
        Assert.InRange(offset, 1, 2_000_000);

        var rest = await PutAsync(new ByteArrayContent(Bytes[offset..]), $"?offset={offset}");
        Assert.True(rest.IsSuccessStatusCode, await rest.Content.ReadAsStringAsync());

        Assert.Equal(Bytes, await _http.GetByteArrayAsync("v1/kv/k"));
        Assert.Equal(409, (int)(await PutAsync(new ByteArrayContent(Bytes), "?offset=7")).StatusCode);
        Assert.Equal(400, (int)(await _http.PutAsync("v1/kv/k?offset=7", new ByteArrayContent(Bytes))).StatusCode);
    }

    [Fact]
    public async Task The_client_reads_and_writes_it_part_by_part()
    {
        using var client = new KvClient(new KvClientOptions([_node.Address]));
        var key = Key.FromText("k");

        Assert.IsType<Done>(await client.PutObjectAsync(key, new MemoryStream(Bytes)));

        Assert.Equal(Bytes, await _http.GetByteArrayAsync("v1/kv/k"));
        Assert.Equal(Bytes.Length, ObjectHead.Of(((Found)(await client.AskAsync(new Get(key))).Reply).Value)!.Length);
        await using var content = (await client.OpenObjectAsync(key))!;
        using var copy = new MemoryStream();
        await content.CopyToAsync(copy);
        Assert.Equal(Bytes, copy.ToArray());
    }

    [Fact]
    public async Task Conditions_and_ops_say_what_is_there()
    {
        Assert.Equal(413, (int)(await _http.PostAsync("v1/kv/k?op=append", new ByteArrayContent(Bytes))).StatusCode);
        await _region.AskAsync(new Put(Key.FromText("k"), default));
        using var create = new HttpRequestMessage(HttpMethod.Put, "v1/kv/k") { Content = new ByteArrayContent(Bytes), Headers = { { "If-None-Match", "*" } } };
        var there = await _http.SendAsync(create);
        Assert.True(there.StatusCode == System.Net.HttpStatusCode.PreconditionFailed, await there.Content.ReadAsStringAsync());
        Assert.Equal(204, (int)(await _http.PutAsync("v1/kv/k", new ByteArrayContent(Bytes))).StatusCode);
        Assert.Equal(409, (int)(await _http.PostAsync("v1/kv/k?op=append", new ByteArrayContent([1]))).StatusCode);
        using var wrong = new HttpRequestMessage(HttpMethod.Put, "v1/kv/k") { Content = new ByteArrayContent(Bytes), Headers = { { "Repr-Digest", $"sha-256=:{Convert.ToBase64String(new byte[32])}:" } } };
        Assert.Equal(409, (int)(await _http.SendAsync(wrong)).StatusCode);
        Assert.Equal(Bytes, await _http.GetByteArrayAsync("v1/kv/k"));
    }

    [Theory, InlineData("sound", 204), InlineData("s0und", 409)]
    public async Task A_small_body_is_held_against_its_digest_too(string body, int status)
    {
        using var put = new HttpRequestMessage(HttpMethod.Put, "v1/kv/k") { Content = new StringContent(body) };
        put.Headers.Add("Repr-Digest", $"sha-256=:{Convert.ToBase64String(SHA256.HashData("sound"u8))}:");

        Assert.Equal(status, (int)(await _http.SendAsync(put)).StatusCode);
        Assert.Equal(status == 204 ? 200 : 404, (int)(await _http.GetAsync("v1/kv/k")).StatusCode);
    }

    private Task<HttpResponseMessage> PutAsync(HttpContent content, string query = "") =>
        _http.SendAsync(new HttpRequestMessage(HttpMethod.Put, "v1/kv/k" + query) { Content = content, Headers = { { "Idempotency-Key", "u-1" } } });

    private Task<HttpResponseMessage> GetAsync(string range)
    {
        var request = new HttpRequestMessage(HttpMethod.Get, "v1/kv/k");
        request.Headers.TryAddWithoutValidation("Range", range);
        return _http.SendAsync(request);
    }

    private static byte[] BytesOf(int length)
    {
        var bytes = new byte[length];
        new Random(length).NextBytes(bytes);
        return bytes;
    }

    /// <summary>Announces all and ends before.</summary>
    private sealed class BreakingContent(byte[] bytes, int breaks, Task told) : HttpContent
    {
        protected override async Task SerializeToStreamAsync(Stream stream, System.Net.TransportContext? context)
        {
            await stream.WriteAsync(bytes.AsMemory(0, breaks));
            await stream.FlushAsync();
            await told;
            throw new IOException("the test breaks it off");
        }

        protected override bool TryComputeLength(out long length)
        {
            length = bytes.Length;
            return true;
        }
    }
}
