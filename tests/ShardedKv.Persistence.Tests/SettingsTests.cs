using Akka.Configuration;
using Akka.Persistence;
using ShardedKv.Persistence.Access;
using ShardedKv.Testing.Journals;

namespace ShardedKv.Persistence.Tests;

public sealed class SettingsTests : DoubleSpec
{
    [Theory]
    [InlineData("partition = 4", "partition is not a setting. The settings are: name, start, partitions")]
    [InlineData("partitions = many", "partitions must be a number from 1 to 256, but is 'many'.")]
    [InlineData("name = \"a{b}\"", "name must be 1 to 64 letters")]
    [InlineData("start = yes", "start must be none, node or client")]
    [InlineData("timeout = 0s", "timeout must be a time of 100ms to 1h")]
    [InlineData("start-timeout = 25h", "start-timeout must be a time of 0s to 5m, or to the journal plugin's recovery")]
    [InlineData("inline-size-max = 1GiB", "inline-size-max must be a size of 32KiB to 512KiB")]
    public void A_wrong_setting_is_named_with_what_is_allowed(string setting, string message)
    {
        var config = ConfigurationFactory.ParseString($"{JournalSettings.DefaultPath}.{setting}");

        var failure = Assert.Throws<ConfigurationException>(() => JournalSettings.Read(config, JournalSettings.DefaultPath));
        Assert.StartsWith($"{JournalSettings.DefaultPath}.{message}", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("30s", 5), InlineData("1h", 50)]
    public void The_start_timeout_may_be_its_default_or_within_the_recovery_timeout(string recovery, int minutes)
    {
        var config = ConfigurationFactory.ParseString($"""
            {JournalSettings.DefaultPath}.start-timeout = {minutes}m
            {ShardedKvPersistence.JournalPluginId}.recovery-event-timeout = {recovery}
            """);

        Assert.Equal(
            TimeSpan.FromMinutes(minutes), JournalSettings.Read(config, JournalSettings.DefaultPath).StartTimeout);
    }

    [Fact]
    public async Task Another_number_of_partitions_is_refused_and_another_name_is_another_journal()
    {
        var first = new JournalDriver(System, "a");
        await first.Write(first.Event(1));

        var wrong = new JournalDriver(Start("akka.persistence.sharded-kv.partitions = 4"), "a");
        var failure = Assert.IsType<WriteMessagesFailed>((await wrong.Send(new AtomicWrite(wrong.Event(2))))[0]);
        Assert.Contains("set it to 16", failure.Cause.Message, StringComparison.Ordinal);
        await new JournalDriver(Start("akka.persistence.sharded-kv { partitions = 4, name = other }"), "a").ExpectEvents([], highest: 0);
    }
}
