using System.Globalization;
using ShardedKv.Cli;
using ShardedKv.EndToEnd.Benchmarks;
using ShardedKv.EndToEnd.Benchmarks.Bank;
using ShardedKv.EndToEnd.Benchmarks.Bulk;
using ShardedKv.EndToEnd.Benchmarks.Entities;
using ShardedKv.EndToEnd.Benchmarks.Etcd;
using ShardedKv.EndToEnd.Benchmarks.Failover;
using ShardedKv.EndToEnd.Benchmarks.Floods;
using ShardedKv.EndToEnd.Benchmarks.Gaps;
using ShardedKv.EndToEnd.Benchmarks.Growth;
using ShardedKv.EndToEnd.Benchmarks.Jobs;
using ShardedKv.EndToEnd.Benchmarks.Journals;
using ShardedKv.EndToEnd.Benchmarks.Kubernetes;
using ShardedKv.EndToEnd.Benchmarks.Mixed;
using ShardedKv.EndToEnd.Benchmarks.Networks;
using ShardedKv.EndToEnd.Benchmarks.Peers;
using ShardedKv.EndToEnd.Benchmarks.Rollouts;
using ShardedKv.EndToEnd.Benchmarks.Shops;
using ShardedKv.EndToEnd.Benchmarks.Soak;
using ShardedKv.EndToEnd.Benchmarks.Starts;

switch (args)
{
    case ["moves", .. var rest] when MovesOptions.Read(rest) is { } options:
        {
            using var folder = new TestFolder(options.Directory);
            await MovesMeasurement.RunAsync(options, folder.Sub("data"), Console.Out);
            return 0;
        }

    case ["peers", .. var rest] when PeersOptions.Read(rest) is { } options:
        {
            using var folder = new TestFolder(Environment.CurrentDirectory);
            return await new PeersComparison(options, folder, Console.Out, Console.Error).RunAsync();
        }

    case [EmbeddedLoad.Command, .. var rest]:
        await EmbeddedLoad.RunAsync(rest);
        return 0;

    case [SlowSync.Command, var counters, var program, .. var rest]:
        SlowSync.Run(counters, program, rest);
        return 0;

    case ["growth", .. var rest] when GrowthOptions.Read(rest) is { } options:
        {
            using var folder = new TestFolder(Environment.CurrentDirectory);
            await GrowthMeasurement.RunAsync(options, folder.Path, Console.Out, Console.Error);
            return 0;
        }

    case ["bulk", .. var rest] when BulkOptions.Read(rest) is { } options:
        {
            using var folder = new TestFolder(Environment.CurrentDirectory);
            await BulkMeasurement.RunAsync(options, folder.Path, Console.Out, Console.Error);
            return 0;
        }

    case ["checks", .. var rest] when Count(rest, otherwise: 20, max: 1_000) is { } rounds:
        {
            using var folder = new TestFolder(Environment.CurrentDirectory);
            await ChecksMeasurement.RunAsync(rounds, folder.Sub("data"), Console.Out);
            return 0;
        }

    case ["cuts"]:
        {
            using var folder = new TestFolder(Environment.CurrentDirectory);
            await CutsMeasurement.RunAsync(folder.Sub("data"), Console.Out);
            return 0;
        }

    case ["backups", .. var rest] when Count(rest, 5_120, 1_000_000) is { } mebibytes:
        {
            using var folder = new TestFolder(Environment.CurrentDirectory);
            await new BackupsMeasurement(folder, mebibytes, Console.Out).RunAsync();
            return 0;
        }

    case ["security", .. var rest] when Count(rest, otherwise: 5, max: 100) is { } rounds:
        {
            using var folder = new TestFolder(Environment.CurrentDirectory);
            await SecurityMeasurement.RunAsync(rounds, folder, Console.Out, Console.Error);
            return 0;
        }

    case ["doors"]:
        {
            using var folder = new TestFolder(Environment.CurrentDirectory);
            await DoorsMeasurement.RunAsync(folder.Sub("data"), Console.Out, Console.Error);
            return 0;
        }

    case ["scan", .. var rest] when EtcdOptions.Read(rest) is { } options:
        await ScanComparison.RunAsync(options, Console.Out, Console.Error);
        return 0;

    case ["watch", .. var rest] when EtcdOptions.Read(rest) is { } options:
        await WatchComparison.RunAsync(options, Console.Out, Console.Error);
        return 0;

    case ["locks", .. var rest] when EtcdOptions.Read(rest, 2, 16) is { } options:
        await LocksComparison.RunAsync(options, Console.Out, Console.Error);
        return 0;

    case ["first-minute", var text, .. var settings]
        when int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds) && settings.All(setting => setting.IndexOf('=') > 0):
        {
            using var folder = new TestFolder(Environment.CurrentDirectory);
            await FirstMinute.RunAsync(
                seconds, settings.Select(setting => setting.Split('=', 2)).Select(parts => (parts[0], parts[1])), folder.Sub("data"), Console.Out);
            return 0;
        }

    case ["beside"]:
        {
            using var folder = new TestFolder(Environment.CurrentDirectory);
            await BesideMeasurement.RunAsync(folder.Sub("data"), Console.Out);
            return 0;
        }

    case ["balance", .. var rest] when Count(rest, otherwise: 240, max: 86_400) is { } seconds:
        {
            using var folder = new TestFolder(Environment.CurrentDirectory);
            await BalanceMeasurement.RunAsync(seconds, folder.Sub("data"), Console.Out);
            return 0;
        }

    case ["top-keys", .. var rest] when Count(rest, otherwise: 5, max: 100) is { } rounds:
        {
            using var folder = new TestFolder(Environment.CurrentDirectory);
            await TopKeysMeasurement.RunAsync(rounds, folder.Sub("data"), Console.Out);
            return 0;
        }

    case ["data-pages", .. var rest] when Count(rest, otherwise: 1_000_000, max: 100_000_000) is >= 1_000 and var count:
        {
            using var folder = new TestFolder(Environment.CurrentDirectory);
            await DataPagesMeasurement.RunAsync(count, folder, Console.Out);
            return 0;
        }

    case ["idle-watchers", .. var rest] when Count(rest, otherwise: 5, max: 100) is { } rounds:
        {
            using var folder = new TestFolder(Environment.CurrentDirectory);
            await IdleWatchersMeasurement.RunAsync(rounds, folder.Sub("data"), Console.Out);
            return 0;
        }

    case ["expiry", .. var rest] when Count(rest, otherwise: 50_000, max: 1_000_000) is { } keys:
        {
            using var folder = new TestFolder(Environment.CurrentDirectory);
            await ExpiryMeasurement.RunAsync(keys, folder.Sub("data"), Console.Out);
            return 0;
        }

    case ["steady-expiry", .. var rest] when Count(rest, otherwise: 64, max: 1_000) is { } clients:
        {
            using var folder = new TestFolder(Environment.CurrentDirectory);
            await SteadyExpiryMeasurement.RunAsync(clients, folder.Sub("data"), Console.Out);
            return 0;
        }

    case ["large", .. var rest] when LargeValueMeasurement.Read(rest) is var (mebibytes, settings):
        {
            using var folder = new TestFolder(Environment.CurrentDirectory);
            await LargeValueMeasurement.RunAsync(mebibytes, settings, folder, Console.Out);
            return 0;
        }

    case ["gaps"] or ["gaps", "rolling-restart"]:
        {
            using var folder = new TestFolder(Environment.CurrentDirectory);
            await GapsMeasurement.RunAsync(folder.Path, args.Length > 1, Console.Out);
            return 0;
        }

    case ["bank", .. var rest] when BankOptions.Read(rest) is { } options:
        return await BankRun.RunAsync(options, Console.Out);

    case ["mixed", .. var rest] when BankOptions.Read(rest) is { } options:
        return await MixedRun.RunAsync(options, Console.Out);

    case ["network", .. var rest] when NetworkOptions.Read(rest) is { } options:
        return await NetworkRun.RunAsync(options, Console.Out);

    case [PlainTcp.Command, var role, var address]:
        await PlainTcp.RunAsync(role, address);
        return 0;

    case ["soak", .. var rest] when SoakOptions.Read(rest) is { } options:
        return await SoakRun.RunAsync(options, Console.Out);

    case ["starts"]:
        {
            using var folder = new TestFolder(Environment.CurrentDirectory);
            await StartsMeasurement.RunAsync(folder.Path, Console.Out);
            return 0;
        }

    case ["entities"]:
        {
            using var folder = new TestFolder(Environment.CurrentDirectory);
            await EntitiesMeasurement.RunAsync(folder.Path, Console.Out);
            return 0;
        }

    case [EntitiesNode.Command, .. var rest]:
        await EntitiesNode.RunAsync(rest);
        return 0;

    case ["shops", .. var rest] when ShopsMeasurement.Read(rest) is { } faults:
        {
            using var folder = new TestFolder(Environment.CurrentDirectory);
            await ShopsMeasurement.RunAsync(faults, folder.Path, Console.Out);
            return 0;
        }

    case ["failover", .. var rest] when FailoverOptions.Read(rest) is { } options:
        return await FailoverMeasurement.RunAsync(options, Console.Out, Console.Error);

    case ["orders", .. var rest] when BankOptions.Read(rest) is { } options:
        return await OrdersRun.RunAsync(options, Console.Out, Console.Error);

    case ["job-faults", .. var rest] when BankOptions.Read(rest) is { } options:
        return await JobsRun.RunAsync(options, Console.Out);

    case ["jobs"]:
        await JobNodes.RunAsync(system => new JobsMeasurement(system, Console.Out).MeasureAsync());
        return 0;

    case ["reminders", .. var rest] when Count(rest, otherwise: 1_000_000, max: 100_000_000) is { } waiting:
        await JobNodes.RunAsync(system => new RemindersMeasurement(system, Console.Out).MeasureAsync(waiting));
        return 0;

    case ["request-ids", .. var rest] when Count(rest, otherwise: 70, max: 1_000) is { } minutes:
        {
            var isRight = false;
            await JobNodes.RunAsync(
                async system => isRight = await new RequestIdsMeasurement(system, Console.Out).MeasureAsync(minutes));
            return isRight ? 0 : 1;
        }

    case [RemindersMeasurement.ControlCommand]:
        await JobNodes.RunAsync(system => new RemindersMeasurement(system, Console.Out).RunControlAsync());
        return 0;

    case ["rollouts", .. var rest] when RolloutOptions.Read(rest) is { } options:
        return await RolloutsRun.RunAsync(options, Console.Out);

    case ["instances" or "kubernetes", .. var rest] when rest.Length <= 1:
        {
            using var temporary = new TestFolder(Environment.CurrentDirectory);
            var folder = Directory.CreateDirectory(rest.FirstOrDefault() ?? temporary.Path).FullName;
            using var instances = args[0] == "instances" ? new InstancesRun(folder, Console.Out) : null;
            using var kubernetes = instances is null ? new KubernetesRun(folder, Console.Out) : null;
            return await (instances?.RunAsync() ?? kubernetes!.RunAsync());
        }

    case ["replacements", .. var rest] when Count(rest, otherwise: 100, max: 1_000) is { } nodes:
        {
            using var folder = new TestFolder(Environment.CurrentDirectory);
            return await ReplacementsRun.RunAsync(nodes, folder.Path, Console.Out);
        }

    case [PassingNodes.Command, var data, var port]:
        await PassingNodes.RunAsync(new ReplacementCluster(data, int.Parse(port, CultureInfo.InvariantCulture)));
        return 0;

    case [ShopInsider.Command]:
        ShopProcess.Run([ShopInsider.Setting], ShopInsider.Obey);
        return 0;

    case ["journal", .. var rest] when JournalComparison.Accepts(rest):
        {
            using var folder = new TestFolder(Environment.CurrentDirectory);
            await JournalComparison.RunAsync(rest, folder.Path, Console.Out);
            return 0;
        }

    case ["journal-growth", .. var rest] when JournalGrowth.Read(rest) is { } sizes:
        {
            using var folder = new TestFolder(Environment.CurrentDirectory);
            await JournalGrowth.RunAsync(sizes, folder.Path, Console.Out);
            return 0;
        }

    case [JournalNode.Command, var node, var data, var port, var hocon]:
        await JournalNode.RunAsync(int.Parse(node, CultureInfo.InvariantCulture), data, int.Parse(port, CultureInfo.InvariantCulture), hocon);
        return 0;

    case [ShopProcess.Command, .. var rest]:
        ShopProcess.Run(rest);
        return 0;

    case [FloodingApplication.Command, var role, "node", "--config", var file, ..]:
        await FloodingApplication.RunAsync(isClient: role == "client", file);
        return 0;

    case ["node", ..]:
        // The nodes of gaps.
        return await CommandLine.RunAsync(args);

    default:
        Console.Error.WriteLine(string.Join(
            "\n\n", "One of these:", MovesOptions.Usage, DoorsMeasurement.Usage, ScanComparison.Usage,
            WatchComparison.Usage,
            LocksComparison.Usage, FirstMinute.Usage, BesideMeasurement.Usage, ExpiryMeasurement.Usage, SteadyExpiryMeasurement.Usage,
            LargeValueMeasurement.Usage, GapsMeasurement.Usage, BankOptions.Usage, MixedRun.Usage,
            StartsMeasurement.Usage, EntitiesMeasurement.Usage, ShopsMeasurement.Usage, FailoverOptions.Usage,
            IdleWatchersMeasurement.Usage, GrowthOptions.Usage, OrdersRun.Usage, RolloutOptions.Usage,
            ReplacementsRun.Usage, JournalComparison.Usage, JournalGrowth.Usage, JobsMeasurement.Usage, JobsRun.Usage,
            RemindersMeasurement.Usage, RequestIdsMeasurement.Usage, InstancesRun.Usage, KubernetesRun.Usage,
            CutsMeasurement.Usage, BackupsMeasurement.Usage, SecurityMeasurement.Usage, PeersOptions.Usage,
            BalanceMeasurement.Usage, TopKeysMeasurement.Usage, NetworkOptions.Usage, SoakOptions.Usage,
            DataPagesMeasurement.Usage, BulkOptions.Usage, ChecksMeasurement.Usage));
        return 1;
}

// Null: the arguments are not one number from 1 to max, or none.
static int? Count(string[] arguments, int otherwise, int max) => arguments switch
{
    [] => otherwise,
    [var text] when int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count) && count > 0 && count <= max => count,
    _ => null,
};
