using System.Buffers.Text;
using System.CommandLine;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Cli.Verbs;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;

namespace ShardedKv.Cli.Inspection;

/// <summary><c>skv key-info KEY</c>: where a key is stored, and how large its value is.</summary>
internal static class KeyInfoVerb
{
    public static Command Create()
    {
        var (report, key, key64) = (new ReportVerb(), SharedOptions.Key(), SharedOptions.Key64());
        var command = new Command(
            "key-info",
            "Show a key's shard, size and expiry. For an absent key, it shows the shard and exits with code 1.")
        {
            key, key64,
        };
        report.AddTo(command);
        command.SetAction(async (arguments, cancellation) =>
        {
            var name = SharedOptions.KeyOf(arguments.GetValue(key)!, arguments.GetValue(key64));
            var target = InspectionRoutes.KeyInfo.TargetWith((QueryNames.Key64, Base64Url.EncodeToString(name.Span)));
            var type = ContractJson.Types.KeyInfoDocument;
            using var cluster = report.Connect(arguments);
            var info = await report.GetAsync(arguments, cluster, target, type, cancellation).ConfigureAwait(false);
            await report.PrintAsync(arguments, info, type, TableOf).ConfigureAwait(false);
            return (int)(info.Revision is null ? ExitCode.Failed : ExitCode.Ok);
        });
        return command;
    }

    private static string TableOf(KeyInfoDocument info)
    {
        string[] value = info.Revision is null
            ? ["absent", "-", "-"]
            : [Cells.Size(info.Bytes), $"{info.Revision}", Cells.Expiry(info.ExpiresAfterMs)];
        return TextTable.Of(
            ["SHARD", "GROUP", "NODES", "SIZE", "REVISION", "EXPIRES IN"],
            [[$"s{info.Shard}", $"g{info.Group}", string.Join(",", info.Nodes), .. value]]);
    }
}
