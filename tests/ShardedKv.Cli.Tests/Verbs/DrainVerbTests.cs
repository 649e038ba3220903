using System.Text.RegularExpressions;
using ShardedKv.Actors.Controller;
using ShardedKv.Cli.Operations;
using ShardedKv.Cli.Tests.Operations;
using ShardedKv.Cli.Tests.Processes;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Verbs;

public class DrainVerbTests
{
    private const string Link = "n1 and n2 cannot reach each other directly, so their messages go through n5";
    private const string Loss = "the loss of n5 would stop g1";

    [Fact]
    public async Task The_drain_of_a_needed_relay_ends_with_a_warning_not_to_stop_it()
    {
        await using var node = await ControllerInProcess.StartAsync();
        node.Status = _ => Statuses.Settled with { LinkWarnings = [Link], RedundancyWarning = Loss };
        using var skv = new Skv();

        var (code, output, error) = await skv.RunAsync("drain", "n5", "--wait", "--address", node.HttpAddress);

        Assert.Equal((0, "12"), (code, output.Trim()));
        Assert.Matches($"warning: do not stop n5 .*skv health.*{Regex.Escape(Loss)}", error.TrimEnd());
    }

    [Fact]
    public async Task A_drain_that_cannot_keep_a_node_out_succeeds_with_the_clusters_warning()
    {
        await using var node = await ControllerInProcess.StartAsync();
        node.Change = _ => new OperationAnswer.Done(default) { Warning = "n5 can return" };
        using var skv = new Skv();

        var (code, _, error) = await skv.RunAsync("drain", "n5", "--address", node.HttpAddress);

        Assert.Equal((0, "skv: warning: n5 can return"), (code, error.Trim()));
    }

    [Fact]
    public void A_drain_gives_no_warning_if_no_relay_is_needed()
    {
        var drain = new Drain([new NodeName("n5")]);

        Assert.Null(DrainVerb.Warning(drain, Statuses.Settled with { LinkWarnings = [Link] }));
        Assert.Null(DrainVerb.Warning(drain, Statuses.Settled with { RedundancyWarning = Loss }));
    }
}
