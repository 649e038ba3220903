using ShardedKv.Engine.Drivers;

namespace ShardedKv.Engine.Tests.Drivers;

public sealed class RestartTests
{
    [Trait("Scenario", "17")]
    [Theory]
    [InlineData(StopCause.JournalRefused)]
    [InlineData(StopCause.StoreRefused)]
    internal void A_refused_write_is_followed_by_another_life_after_pauses_that_double_to_a_bound(StopCause end) => Assert.Equal(
        [1, 2, 4, 8, 16, 30, 30, 30],
        new[] { 0, 1, 2, 3, 4, 5, 6, 1_000_000 }.Select(tries => Assert.IsType<Restart.Later>(Restart.After(end, tries)).Pause.TotalSeconds));

    [Fact]
    public void A_journals_server_that_was_away_is_found_again_within_seconds_however_long_it_took() =>
        Assert.Equal(TimeSpan.FromSeconds(5), Assert.IsType<Restart.Later>(Restart.After(StopCause.JournalRefused, tries: 100, hasServer: true)).Pause);

    [Trait("Scenario", "17")]
    [Theory]
    [InlineData(StopCause.JournalNotSynced)]
    [InlineData(StopCause.JournalDamaged)]
    [InlineData(StopCause.StoreUnknown)]
    internal void After_a_failed_sync_and_after_damage_it_stays_down_until_it_is_repaired(StopCause end) =>
        Assert.Contains("skv repair", Assert.IsType<Restart.Repair>(Restart.After(end, 0)).Remedy);

    [Theory]
    [InlineData(StopCause.StateDiffers)]
    [InlineData(StopCause.StoreBehind)]
    [InlineData(StopCause.StoreDamaged)]
    internal void A_store_that_is_damaged_or_another_than_its_log_made_is_fetched_anew_where_somebody_else_has_one(
        StopCause end)
    {
        Assert.IsType<Restart.FetchStore>(Restart.After(end, 0));
        Assert.Contains("skv restore", Assert.IsType<Restart.Repair>(Restart.After(end, 0, isAlone: true)).Remedy);
    }

    [Fact]
    public void Every_end_has_something_that_follows() =>
        Assert.All(Enum.GetValues<StopCause>(), end => Assert.NotNull(Restart.After(end, 0)));
}
