using ShardedKv.Cli.Tests.Processes;
using ShardedKv.Core.Requests;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Verbs;

/// <summary>Keys that are copied through lines of JSON. The time of the stores stands still.</summary>
public sealed class ExportTests
{
    [SkippableTheory, InlineData("scan --json"), InlineData("get login owner --json")]
    public async Task A_copy_expires_when_the_original_does(string export)
    {
        await using var from = await StoreInProcess.StartAsync(4);
        await using var to = await StoreInProcess.StartAsync(2);
        using var skv = new Skv();
        await skv.BashAsync($"skv put login 4711 --expires-after 1h -a {from.Address}");
        await skv.BashAsync($"skv put owner dave -a {from.Address}");

        var copied = await skv.BashAsync($"skv {export} -a {from.Address} | skv put-many -a {to.Address}");

        Assert.Equal((0, "2\n", ""), copied);
        Assert.Equal((0, "3600000ms\n4711", ""), await skv.BashAsync($"skv get login --with-expiry -a {to.Address}"));
        Assert.Equal((0, "never\ndave", ""), await skv.BashAsync($"skv get owner --with-expiry -a {to.Address}"));
    }
}
