using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Client.Tests;

public sealed class ScanTests
{
    private static readonly Unavailable NoLeader = new("no leader");

    /// <summary>Bytes that are no text, quotes, backslashes and control characters come through JSON as they are.</summary>
    [Fact]
    public async Task All_keys_and_values_come_in_order_in_parts_of_any_size()
    {
        await using var store = await StoreInProcess.StartAsync(4);
        using var client = new KvClient(new KvClientOptions([store.Address]));
        var random = new Random(20);
        var expected = new SortedDictionary<Key, byte[]>();
        for (var i = 0; i < 150; i++)
        {
            var (key, value) = (new byte[1 + random.Next(3)], new byte[random.Next(9)]);
            random.NextBytes(key);
            random.NextBytes(value);
            expected[Key.Of(key)] = value;
        }

        expected[Key.FromText("a/../%2F \"\\\n\u009b<ключ>")] = "{\"a\":\"<&>\\u0041\"}"u8.ToArray();
        foreach (var (key, value) in expected)
        {
            await client.AskAsync(new Put(key, value));
        }

        var up = await ShownAsync(client, new Scan(KeyRange.All) { Limit = 7 });
        var down = await ShownAsync(client, new Scan(KeyRange.All) { Descending = true, Content = ScanContent.Keys });
        var between = await ShownAsync(client, new Scan(new KeyRange(up[10].Key, up[20].Key)) { After = up[12].Key });
        var count = await client.AskAsync(new Scan(KeyRange.All) { Content = ScanContent.Count });

        Assert.Equal(expected.Select(row => (row.Key, Convert.ToHexString(row.Value))), up.Select(row => (row.Key, Convert.ToHexString(row.Value.Span))));
        Assert.Equal(expected.Keys.Reverse(), down.Select(row => row.Key));
        Assert.Equal(up[13..20], between);
        Assert.Equal(expected.Count, Assert.IsType<Scanned>(count.Reply).Count);
        Assert.Equal(count.SessionToken, Assert.IsType<Scanned>(count.Reply).Seen.ToText());
    }

    /// <summary>The store's time stands still.</summary>
    [Fact]
    public async Task A_row_tells_how_long_its_key_has_left()
    {
        await using var store = await StoreInProcess.StartAsync(4);
        using var client = new KvClient(new KvClientOptions([store.Address]));
        await client.AskAsync(new Put(Key.FromText("login"), default) { ExpiresAfter = ExpiryBounds.Max });
        await client.AskAsync(new Put(Key.FromText("owner"), default));

        var rows = await ShownAsync(client, new Scan(KeyRange.All));

        Assert.Equal([ExpiryBounds.Max, null], rows.Select(row => row.ExpiresIn));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task The_longest_keys_bound_a_scan_and_go_on_with_it(bool isDescending)
    {
        await using var store = await StoreInProcess.StartAsync(1);
        using var client = new KvClient(new KvClientOptions([store.Address]));
        Key[] keys = [.. Enumerable.Range(1, 5).Select(at => Key.Of(Enumerable.Repeat((byte)(200 + at), Key.BytesMax).ToArray()))];
        foreach (var key in keys)
        {
            await client.AskAsync(new Put(key, default));
        }

        var shown = await ShownAsync(client, new Scan(new KeyRange(keys[1], keys[4])) { Limit = 1, Descending = isDescending });

        Assert.Equal(isDescending ? keys[1..4].Reverse() : keys[1..4], shown.Select(row => row.Key));
    }

    [Fact]
    public async Task Another_node_goes_on_where_one_has_ended()
    {
        await using var first = await ControllerInProcess.StartAsync();
        await using var second = await ControllerInProcess.StartAsync();
        var rows = "abc".Select((letter, at) => new ScannedRow(Key.FromText($"{letter}"), new Revision(at + 1), default)).ToArray();
        first.Ask = before => before == 0 ? new Scanned([rows[0]], 1, rows[0].Key) : NoLeader;
        second.Ask = before => before == 0 ? new Scanned([rows[1], rows[2]], 2, null) : NoLeader;
        using var client = new KvClient(new KvClientOptions([first.Address, second.Address]));

        Assert.Equal(rows, await ShownAsync(client, new Scan(KeyRange.All)));
        Assert.Equal(rows[0].Key, Assert.IsType<Scan>(Assert.Single(second.Requests)).After);
    }

    [Fact]
    public async Task A_scan_that_cannot_go_on_says_where_it_has_ended()
    {
        await using var node = await ControllerInProcess.StartAsync();
        var row = new ScannedRow(Key.FromText("a"), new Revision(1), default);
        node.Ask = at => node.Requests[at] is Scan { After: null } ? new Scanned([row], 1, row.Key) : NoLeader;
        var shown = new List<ScannedRow>();

        var ended = await ShortTimeout.RunAsync(
            async timeout =>
            {
                using var client = new KvClient(new KvClientOptions([node.Address]) { Timeout = timeout });
                shown.Clear();
                return await Assert.ThrowsAsync<ScanException>(() => ShownAsync(client, new Scan(KeyRange.All), shown));
            },
            wasTooShort: failure => ShortTimeout.IsSilence(failure.Message));

        Assert.Equal(row, Assert.Single(shown));
        Assert.Equal((NoLeader, row.Key), (ended.Reply, ended.After));
    }

    private static async Task<List<ScannedRow>> ShownAsync(KvClient client, Scan scan, List<ScannedRow>? rows = null)
    {
        rows ??= [];
        await foreach (var row in client.ScanAsync(scan))
        {
            rows.Add(row);
        }

        return rows;
    }
}
