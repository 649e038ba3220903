using System.Text.RegularExpressions;

namespace ShardedKv.Architecture.Tests;

/// <summary>Lists all code that asks for one of the feature levels at which no cluster serves any more.</summary>
/// <remarks>These comparisons decide what a stored log entry means, so none may go. No other code needs one.</remarks>
public sealed partial class StoredMeaningTests
{
    private static readonly string[] NewLevels =
    [
        "Oldest", "Known", "EventNames", "Migrations", "HeldRestores", "Switchovers", "Entities", "Lookups",
        "ReadModels", "Traces",
    ];

    private static readonly string[] Comparisons =
    [
        "CommandLevel: First",
        "ConfigurationStep: HandOff",
        "DrainRules: Members Deployments SmallClusters Deployments Histories",
        "EntryBatchCodec: First",
        "GroupCommand: Restores BulkRestores HandOff Expiry Watches TrimmedChanges Recoveries Recoveries LocalIndexes",
        "KeyRules: ContentConditions",
        "MetaGroupMachine: Resubmissions",
        "MetaRules: First",
        "MetaStateCodec: HandOff",
        "OperationLedger: Operators",
        "OperationRules: HandOff Deployments",
        "PlacementSteps: Members SmallClusters",
        "PlanRules: HandOff",
        "Registration: HandOff LinkAddresses ReadOnlyNodes Members",
        "RewriteLimits: BoundedRewrites BoundedRewrites",
        "ScaleIn: SmallClusters",
        "SessionTable: ParallelCommits AnswersOnDisk AnswersOnDisk",
        "TouchedRows: AnswersOnDisk",
    ];

    [Fact]
    public void Only_the_rules_for_stored_entries_compare_with_an_old_feature_level()
    {
        var found =
            from file in Directory.EnumerateFiles(
                Path.Combine(Repository.Root, "src"), "*.cs", SearchOption.AllDirectories)
            let levels = Comparison().Matches(File.ReadAllText(file)).Select(match => match.Groups[1].Value)
                .Where(level => !NewLevels.Contains(level)).ToList()
            where levels.Count > 0
            select $"{Path.GetFileNameWithoutExtension(file)}: {string.Join(' ', levels)}";

        Assert.Equal(Comparisons, found.Order(StringComparer.Ordinal));
    }

    [GeneratedRegex(@"\s[<>]=? (?:[\w.]+\.)?FeatureLevels\.(\w+)")]
    private static partial Regex Comparison();
}
