using ShardedKv.Core.Security;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Backups;
using ShardedKv.Node.Door;
using ShardedKv.Node.Endpoints;
using ShardedKv.Node.Http;
using ShardedKv.Node.Http.Targets;
using ShardedKv.Node.Recoveries;
using ShardedKv.Node.Security;
using ShardedKv.Node.Security.Authentication;
using ShardedKv.Node.Security.Identities;

namespace ShardedKv.Node.Server;

/// <summary>The table from each of the <see cref="Routes"/> to the code that answers it.</summary>
internal sealed class RouteHandlers
{
    private static readonly Problem OfApplication = new(
        ProblemTypes.AccessChangeRefused,
        "This node is embedded in an application, which has its own logins. "
        + "The store's users and roles are for stand-alone nodes.");

    private readonly Dictionary<HttpRoute, Func<Exchange, RequestTarget, Task>> _handlers =
        new(ReferenceEqualityComparer.Instance);

    public RouteHandlers(IStoreDoor door, HttpSettings settings)
    {
        AddKeys(settings);
        AddInspection(door, settings);
        AddCluster(door, settings);
        AddNode(door);
        AddAuth(settings.Access as ClusterAccessControl);
    }

    public bool Has(HttpRoute route) => _handlers.ContainsKey(route);

    public Task HandleAsync(Exchange exchange, RequestTarget target) => _handlers[target.Route](exchange, target);

    private void AddKeys(HttpSettings settings)
    {
        var kv = new KvEndpoint(settings);
        foreach (var route in KeyRoutes.All.Where(route => route.Resource == Resource.Kv))
        {
            WithTarget(route, kv.HandleAsync);
        }

        foreach (var (route, form) in JsonForms.All)
        {
            WithTarget(route, (exchange, target) => form.HandleAsync(exchange, target, kv));
        }

        WithTarget(KeyRoutes.List, new ScanEndpoint(settings).HandleAsync);
        WithTarget(KeyRoutes.Watch, new WatchEndpoint(settings).HandleAsync);
        Add(KeyRoutes.Calls, new CallsEndpoint(settings).HandleAsync);
    }

    private void AddInspection(IStoreDoor door, HttpSettings settings)
    {
        var (inspection, data) = (new InspectionEndpoint(door, settings), new DataEndpoint(door, settings));
        WithQuery(InspectionRoutes.Locks, inspection.LocksAsync);
        WithQuery(InspectionRoutes.KeySizes, inspection.SizesAsync);
        WithQuery(InspectionRoutes.LargestKeys, inspection.LargestAsync);
        WithQuery(InspectionRoutes.HotKeys, inspection.HotKeysAsync);
        WithQuery(InspectionRoutes.KeyInfo, inspection.KeyInfoAsync);
        WithQuery(InspectionRoutes.Settings, inspection.SettingsAsync);
        Add(InspectionRoutes.Backups, inspection.BackupsAsync);
        WithQuery(InspectionRoutes.RestorePoint, new RestorePointEndpoint(door).HandleAsync);
        foreach (var (route, handle) in data.Handlers)
        {
            WithQuery(route, handle.Invoke);
        }
    }

    private void AddCluster(IStoreDoor door, HttpSettings settings)
    {
        var (shards, changes) = (new ShardEndpoint(door, settings), new ChangeEndpoint(door));
        var (recovery, records) = (new RecoveryEndpoint(door), new RecordReader(door, settings));
        var operations = new OperationsEndpoint(records, door);
        Add(ClusterRoutes.Configuration, new ConfigurationEndpoint(door).HandleAsync);
        Add(ClusterRoutes.Cut, new CutEndpoint(settings).HandleAsync);
        WithTarget(ClusterRoutes.Export, shards.ExportAsync);
        WithTarget(ClusterRoutes.Restore, (exchange, target) => shards.RestoreAsync(exchange, target.Shard));
        Add(ClusterRoutes.Origin, new OriginEndpoint(door).HandleAsync);
        WithQuery(ClusterRoutes.RecoveryPlan, recovery.PlanAsync);
        WithQuery(ClusterRoutes.Recover, recovery.RecoverAsync);
        Add(ClusterRoutes.Keep, new KeepHistoryEndpoint(door).HandleAsync);
        WithQuery(ClusterRoutes.RaiseLevel, new RaiseLevelEndpoint(door).HandleAsync);
        WithTarget(ClusterRoutes.Operations, operations.HandleAsync);
        WithTarget(ClusterRoutes.Operation, operations.HandleAsync);
        WithQuery(ClusterRoutes.Query, new QueryEndpoint(door, records).HandleAsync);
        foreach (var route in ClusterRoutes.All.Where(route => route.Resource == Resource.Change))
        {
            var kind = route.Path.Split('/')[^1];
            WithQuery(route, (exchange, query) => changes.HandleAsync(exchange, kind, query));
        }
    }

    private void AddNode(IStoreDoor door)
    {
        var status = new StatusEndpoint(door);
        WithQuery(ClusterRoutes.Status, status.StatusAsync);
        Add(ClusterRoutes.Addresses, status.AddressesAsync);
        Add(NodeRoutes.Live, status.LivenessAsync);
        Add(NodeRoutes.Ready, status.ReadinessAsync);
        Add(NodeRoutes.Metrics, status.MetricsAsync);
        Add(NodeRoutes.OpenApi, StatusEndpoint.OpenApiAsync);
        foreach (var route in NodeRoutes.All.Where(route => route.Resource == Resource.Console))
        {
            WithTarget(route, (exchange, target) => ConsoleEndpoint.HandleAsync(exchange, target.Argument));
        }
    }

    /// <param name="access">Null in an application.</param>
    private void AddAuth(ClusterAccessControl? access)
    {
        Add(AuthRoutes.Caller, exchange => AuthJson.AnswerAsync(exchange, AccessViews.Of(exchange.Caller)));
        if (access is null)
        {
            foreach (var route in AuthRoutes.All.Where(route => !Has(route)))
            {
                Add(route, exchange => exchange.ProblemAsync(OfApplication).AsTask());
            }

            return;
        }

        var (login, admin) = (new LoginEndpoint(access), new AdministrationEndpoint(access));
        var backups = new AccessBackupEndpoint(access);
        Add(AuthRoutes.LogIn, login.LogInAsync);
        Add(AuthRoutes.LogOut, login.LogOutAsync);
        Add(AuthRoutes.ChangePassword, login.ChangePasswordAsync);
        Add(AuthRoutes.Show, admin.ShowAsync);
        Add(AuthRoutes.Enable, admin.EnableAsync);
        Add(AuthRoutes.Disable, Plain(state => state with { IsLoginRequired = false }));
        Add(AuthRoutes.AddUser, exchange => admin.ChangeUserAsync(exchange, UserChanges.Add));
        Add(AuthRoutes.ChangeUser, exchange => admin.ChangeUserAsync(exchange, UserChanges.Change));
        Add(AuthRoutes.DeleteUser, With<NameDocument>((state, user) => UserChanges.Delete(state, user.Name)));
        Add(AuthRoutes.AddRole, With<RoleChangeDocument>(RoleChanges.Add));
        Add(AuthRoutes.ChangeRole, With<RoleChangeDocument>(RoleChanges.Change));
        Add(AuthRoutes.DeleteRole, With<NameDocument>((state, role) => RoleChanges.Delete(state, role.Name)));
        Add(AuthRoutes.CreateToken, admin.CreateTokenAsync);
        Add(AuthRoutes.RevokeToken, admin.RevokeTokenAsync);
        Add(
            AuthRoutes.SetProvider,
            With<ProviderDocument>((state, provider) => ProviderChanges.Set(state, provider, Secrets.NewId())));
        Add(AuthRoutes.RemoveProvider, Plain(state => state with { Provider = null }));
        Add(AuthRoutes.Save, backups.SaveAsync);
        Add(AuthRoutes.Restore, backups.RestoreAsync);

        Func<Exchange, Task> Plain(Func<AccessState, AccessState> change) =>
            exchange => admin.ChangeAsync(exchange, change);

        Func<Exchange, Task> With<T>(Func<AccessState, T, AccessState> change) =>
            exchange => admin.ChangeAsync(exchange, change);
    }

    /// <summary>For a handler that takes no parameters. A query that its route does not allow is refused.</summary>
    private void Add(HttpRoute route, Func<Exchange, Task> handle) =>
        WithQuery(route, (exchange, _) => handle(exchange));

    private void WithQuery(HttpRoute route, Func<Exchange, RequestQuery, Task> handle) =>
        WithTarget(route, (exchange, target) => target.ReadQuery(out var query) is { } fault
            ? exchange.ProblemAsync(fault).AsTask()
            : handle(exchange, query));

    private void WithTarget(HttpRoute route, Func<Exchange, RequestTarget, Task> handle) =>
        _handlers.Add(route, handle);
}
