using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.TestKit;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Client.Tests;

public sealed class WatchTests : IAsyncLifetime
{
    private static readonly Watch All = new(KeyRange.All);

    private readonly KvTestRegion _region = new();
    private readonly CancellationTokenSource _time = new(TimeSpan.FromSeconds(30));
    private StoreInProcess _first = null!;
    private StoreInProcess _second = null!;
    private KvClient _client = null!;

    public async Task InitializeAsync()
    {
        (_first, _second) = (await StoreInProcess.StartAsync(1), await StoreInProcess.StartAsync(1));
        _first.Region = _second.Region = _region;
        _client = new KvClient(new KvClientOptions([_first.Address, _second.Address]));
    }

    public async Task DisposeAsync()
    {
        _client.Dispose();
        _time.Dispose();
        await _first.DisposeAsync();
        await _second.DisposeAsync();
    }

    /// <summary>Bytes that are no text, quotes, backslashes and control characters come through JSON as they are, and so does the place of each change.</summary>
    [Fact]
    public async Task Changes_are_told_as_in_the_process()
    {
        var begun = Assert.IsType<Watched>((await _client.AskAsync(All)).Reply);
        foreach (var (key, value) in (IEnumerable<(byte[], byte[])>)[([0xFF, 0], [0xC3]), ([.. "a/../%2F \"\\\n\u009b<ключ>"u8], [.. "{\"a\":\"<&>\\u0041\"}"u8]), ([1], [])])
        {
            await _client.AskAsync(new Put(Key.Of(key), value));
        }

        await _client.AskAsync(new Delete(Key.Of(new byte[] { 1 })));
        var (expected, end) = await ToldAsync(watch => _region.AskAsync(watch));
        var token = "";
        var (told, itsEnd) = await ToldAsync(async watch =>
        {
            var answer = await _client.AskAsync(watch);
            token = answer.SessionToken;
            return answer.Reply;
        });

        Assert.Equal(expected, told);
        Assert.Equal((end, end.ToText()), (itsEnd, token));

        async Task<(KeyChange[] Changes, SessionToken End)> ToldAsync(Func<Watch, Task<KvReply>> ask)
        {
            // Each answer has what the first shards had to tell.
            var (changes, next) = (new List<KeyChange>(), begun.Next);
            while (changes.Count < 4)
            {
                var news = Assert.IsType<Watched>(await ask(All with { From = next }));
                changes.AddRange(news.Changes);
                next = news.Next;
            }

            return ([.. changes.OrderBy(change => change.Key).ThenBy(change => change.Revision)], next);
        }
    }

    [Fact]
    public async Task The_longest_key_can_be_watched()
    {
        var key = Key.Of(Enumerable.Repeat((byte)'k', Key.BytesMax).ToArray());
        var begun = Assert.IsType<Watched>((await _client.AskAsync(new Watch(KeyRange.Only(key)))).Reply);
        await _client.AskAsync(new Put(key, default));

        Assert.Equal(key, Assert.Single(Assert.IsType<Watched>((await _client.AskAsync(new Watch(KeyRange.Only(key)) { From = begun.Next })).Reply).Changes).Key);
    }

    [Fact]
    public async Task Another_node_goes_on_where_one_has_ended()
    {
        var seen = new List<string>();
        await foreach (var news in _client.WatchAsync(All, _time.Token))
        {
            seen.AddRange(news.Changes.Select(change => Encoding.UTF8.GetString(change.Value!.Value.Span)));
            if (seen.Count == 3)
            {
                break;
            }

            if (seen.Count == 1)
            {
                await _first.DisposeAsync();
                _first = await StoreInProcess.StartAsync(1);
            }

            Assert.IsType<Done>(await _region.AskAsync(new Put(Key.FromText("k"), Encoding.UTF8.GetBytes($"{seen.Count}"))));
        }

        Assert.Equal(["0", "1", "2"], seen);
    }

    [Fact]
    public async Task A_watch_that_cannot_go_on_says_why_and_since_when()
    {
        _region.AnswerNext(new Compacted());

        var ended = await Assert.ThrowsAsync<WatchException>(async () =>
        {
            await foreach (var _ in _client.WatchAsync(All, _time.Token))
            {
            }
        });

        Assert.Equal((new Compacted(), SessionToken.Empty), (ended.Reply, ended.From));
    }
}
