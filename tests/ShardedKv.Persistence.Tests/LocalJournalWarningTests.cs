using Akka.Event;
using ShardedKv.Testing.Journals;

namespace ShardedKv.Persistence.Tests;

public sealed class LocalJournalWarningTests : PluginSpec
{
    [Theory]
    [InlineData("cluster", true)]
    [InlineData("remote", false)]
    public async Task Only_a_clustered_application_is_warned_of_the_segmented_log(string provider, bool isWarned)
    {
        await Reopen($$"""
            akka.loglevel = WARNING
            akka.loggers = []
            akka.actor.provider = {{provider}}
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
            akka.persistence.journal.plugin = local
            local {
              class = "ShardedKv.Actors.Journals.SegmentedLogJournal, ShardedKv.Actors"
              directory = "{{Folder.Replace('\\', '/')}}"
            }
            """);
        var log = NewProbe();
        System.EventStream.Subscribe(log.Ref, typeof(Warning));

        var journal = new JournalDriver(System, "a");
        await journal.Write(journal.Event(1));

        log.Ref.Tell("end", null);
        var warnings = (await log.Until<string>()).OfType<Warning>().Select(warning => $"{warning.Message}");
        Assert.Equal(isWarned, warnings.Any(text => text.Contains("'local' keeps its events on this node only", StringComparison.Ordinal)));
    }
}
