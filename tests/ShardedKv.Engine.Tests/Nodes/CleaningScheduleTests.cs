using ShardedKv.Core.Objects;
using ShardedKv.Engine.Nodes;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Nodes;

public sealed class CleaningScheduleTests
{
    private readonly CleaningSchedule _schedule = new(new MonotonicTime(0));

    [Fact]
    public void With_room_a_round_runs_every_ten_minutes() => Assert.Equal(
        [null, CleaningPace.Normal, null, CleaningPace.Normal],
        [Next(false, 599), Next(false, 600), Next(false, 601), Next(false, 1_200)]);

    [Fact]
    public void Rounds_are_urgent_while_writes_are_refused_and_for_half_a_minute_afterwards() => Assert.Equal(
        [CleaningPace.Urgent, CleaningPace.Urgent, CleaningPace.Urgent, null],
        [Next(true, 1), Next(true, 2), Next(false, 31), Next(false, 32)]);

    [Fact]
    public void Uploads_are_given_up_only_after_ten_minutes_of_refusals_without_a_break() => Assert.Equal(
        [CleaningPace.Urgent, CleaningPace.Urgent, CleaningPace.Urgent, CleaningPace.Urgent, CleaningPace.LastResort],
        [Next(true, 0), Next(false, 1), Next(true, 2), Next(true, 601), Next(true, 602)]);

    private CleaningPace? Next(bool refusesWrites, int second) =>
        _schedule.Next(refusesWrites, new MonotonicTime(second * 1_000L));
}
