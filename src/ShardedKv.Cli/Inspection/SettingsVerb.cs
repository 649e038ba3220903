using System.CommandLine;
using ShardedKv.Cli.Terminal;
using ShardedKv.Cli.Verbs;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;

namespace ShardedKv.Cli.Inspection;

/// <summary><c>skv settings</c>: the settings that a node runs with.</summary>
internal static class SettingsVerb
{
    public static Command Create()
    {
        var report = new ReportVerb();
        var node = new Argument<string?>("node")
        {
            Description = "The node's name. The default is the node that answers.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var changed = new Option<bool>("--changed") { Description = "Leave out settings that have their defaults." };
        var command = new Command(
            "settings", "Show the settings that are in force on a node. Passwords and connection strings are hidden.")
        {
            node, changed,
        };
        report.AddTo(command);
        command.SetAction(async (arguments, cancellation) =>
        {
            var name = arguments.GetValue(node) is { } given ? Uri.EscapeDataString(given) : null;
            var target = InspectionRoutes.Settings.TargetWith((QueryNames.Node, name));
            var type = ContractJson.Types.SettingsDocument;
            using var cluster = report.Connect(arguments);
            var all = await report.GetAsync(arguments, cluster, target, type, cancellation).ConfigureAwait(false);
            if (arguments.GetValue(changed))
            {
                all.Settings = Array.FindAll(all.Settings, one => !one.IsDefault || one.IgnoredValue is not null);
            }

            await report.PrintAsync(arguments, all, type, TextOf).ConfigureAwait(false);
            return (int)ExitCode.Ok;
        });
        return command;
    }

    private static string TextOf(SettingsDocument all) =>
        string.Concat(all.Settings.Select(setting => MessageText.Cell(LineOf(setting)) + Environment.NewLine));

    private static string LineOf(SettingDocument setting) =>
        $"{setting.Name} = {(setting.Value.Length == 0 ? "\"\"" : setting.Value)}"
        + (setting.IgnoredValue is { } own ? $"  # fixed for the cluster; this node's {own} is ignored" : "");
}
