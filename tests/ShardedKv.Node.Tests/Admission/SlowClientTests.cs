using ShardedKv.Node.Admission;
using ShardedKv.Node.Tests.Fakes;

namespace ShardedKv.Node.Tests.Admission;

/// <summary>Which clients count as slow, and what becomes of them.</summary>
public sealed class SlowClientTests
{
    private static readonly WaitingRequest<string>[] Waiting =
    [
        new("quick", Bytes: 100, Lag: 1_999, SilentFor: 1_999),
        new("slow, began last", Bytes: 100, Lag: 2_000, SilentFor: 10),
        new("slow, began first", Bytes: 100, Lag: 900_000, SilentFor: 10),
        new("slow, holds nothing", Bytes: 0, Lag: 2_000, SilentFor: 10),
        new("stalled", Bytes: 0, Lag: 5_000, SilentFor: 5_000),
        new("gone", Bytes: 100, Lag: 300_000, SilentFor: 300_000),
    ];

    [Fact]
    public void While_there_is_room_only_a_client_that_is_silent_for_minutes_is_disconnected() =>
        Assert.Equal(["gone"], SlowClientRules.ToDisconnect(Waiting, isShort: false, slowBytesMax: 150));

    [Fact]
    public void While_others_wait_stalled_clients_go_and_the_first_slow_ones_keep_a_share() => Assert.Equal(
        ["gone", "stalled", "slow, began last"], SlowClientRules.ToDisconnect(Waiting, isShort: true, slowBytesMax: 150));

    [Fact]
    public void Only_waits_for_the_client_count_and_a_quick_beginning_is_no_credit()
    {
        var pace = new ClientPace();
        pace.Moved(100 * ClientPace.BytesPerSecond);
        pace.BeginWait(now: 50_000);
        pace.EndWait(now: 53_000);
        pace.Moved(ClientPace.BytesPerSecond);
        Assert.Equal(0, pace.LagAt(60_000));

        pace.BeginWait(now: 60_000);

        Assert.Equal((2_500, 500), (pace.LagAt(60_500), pace.SilentFor(60_500)));
    }

    [Fact]
    public async Task A_body_that_stalls_is_answered_with_a_problem_and_nothing_is_done()
    {
        await using var served = await ServedDoor.StartAsync();

        var answer = await served.AskAsync("PUT /v1/kv/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\nabc");

        Assert.Equal(408, answer.Status);
        Assert.Contains("problem:body-stalled", answer.Body);
        Assert.Empty(served.Door.Requests);
    }
}
