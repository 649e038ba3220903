using ShardedKv.Cli.Up;

namespace ShardedKv.Cli.Tests.Up;

public sealed class NodeLogTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("skv-log").FullName;

    public void Dispose() => Directory.Delete(_folder, true);

    [Fact]
    public void A_log_or_a_process_id_that_another_program_holds_stops_nothing()
    {
        var plan = new NodePlan("n2", _folder, new(0, 0), new(0, 0), "");
        using var console = new StringWriter();
        using var heldId = File.Create(Path.Combine(_folder, "pid"));
        using var heldLog = File.Create(plan.Log);
        using (var log = new NodeLog(plan.Name, plan.Log, console))
        {
            EarlierRun.Note(plan, 4711, console);
            log.Write("lost", error: false);
            heldLog.Dispose();
            log.Write("kept", error: false);
        }

        Assert.Contains("runs as process 4711", console.ToString(), StringComparison.Ordinal);
        Assert.Matches("^.1 lines are missing.*\nkept\n$", File.ReadAllText(plan.Log));
    }

    [Fact]
    public void Lines_go_to_the_console_behind_the_name_and_to_the_file_as_they_are()
    {
        var path = Path.Combine(_folder, "log");
        using var console = new StringWriter();
        using (var log = new NodeLog("n2", path, console))
        {
            log.Write("hello", error: false);
            log.Write("broken", error: true);
            log.Write(null, error: true);
            Assert.Equal("broken", log.LastError);
        }

        Assert.Equal(["n2 | hello", "n2 | broken"], console.ToString().Split(Environment.NewLine, StringSplitOptions.RemoveEmptyEntries));
        Assert.Equal(["hello", "broken"], File.ReadAllLines(path));
    }
}
