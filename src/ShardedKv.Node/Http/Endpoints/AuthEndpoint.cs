using ShardedKv.Core.Http;
using ShardedKv.Node.Security;

namespace ShardedKv.Node.Http.Endpoints;

/// <summary><c>/v1/auth</c>: passes each of the <see cref="AuthRoutes"/> to its handler.</summary>
internal sealed class AuthEndpoint
{
    private static readonly Problem OfApplication = new(
        ProblemTypes.AccessChangeRefused,
        "This node is embedded in an application, which has its own logins. "
        + "The store's users and roles are for stand-alone nodes.");

    private readonly Dictionary<HttpRoute, Func<Exchange, Task>> _handlers = new(ReferenceEqualityComparer.Instance)
    {
        [AuthRoutes.Caller] = exchange => AuthJson.AnswerAsync(exchange, AccessViews.Of(exchange.Caller)),
    };

    /// <param name="access">Null in an application.</param>
    public AuthEndpoint(ClusterAccessControl? access)
    {
        if (access is null)
        {
            return;
        }

        var (login, admin) = (new LoginEndpoint(access), new AdministrationEndpoint(access));
        _handlers[AuthRoutes.LogIn] = login.LogInAsync;
        _handlers[AuthRoutes.LogOut] = login.LogOutAsync;
        _handlers[AuthRoutes.ChangePassword] = login.ChangePasswordAsync;
        _handlers[AuthRoutes.Show] = admin.ShowAsync;
        _handlers[AuthRoutes.Enable] = admin.EnableAsync;
        _handlers[AuthRoutes.Disable] = Plain(state => state with { IsLoginRequired = false });
        _handlers[AuthRoutes.AddUser] = exchange => admin.ChangeUserAsync(exchange, UserChanges.Add);
        _handlers[AuthRoutes.ChangeUser] = exchange => admin.ChangeUserAsync(exchange, UserChanges.Change);
        _handlers[AuthRoutes.DeleteUser] = With<NameDocument>((state, user) => UserChanges.Delete(state, user.Name));
        _handlers[AuthRoutes.AddRole] = With<RoleChangeDocument>(RoleChanges.Add);
        _handlers[AuthRoutes.ChangeRole] = With<RoleChangeDocument>(RoleChanges.Change);
        _handlers[AuthRoutes.DeleteRole] = With<NameDocument>((state, role) => RoleChanges.Delete(state, role.Name));
        _handlers[AuthRoutes.CreateToken] = admin.CreateTokenAsync;
        _handlers[AuthRoutes.RevokeToken] = admin.RevokeTokenAsync;
        _handlers[AuthRoutes.SetProvider] =
            With<ProviderDocument>((state, provider) => ProviderChanges.Set(state, provider, Secrets.NewId()));
        _handlers[AuthRoutes.RemoveProvider] = Plain(state => state with { Provider = null });
        var backups = new AccessBackupEndpoint(access);
        _handlers[AuthRoutes.Save] = backups.SaveAsync;
        _handlers[AuthRoutes.Restore] = backups.RestoreAsync;

        Func<Exchange, Task> Plain(Func<AccessState, AccessState> change) =>
            exchange => admin.ChangeAsync(exchange, change);

        Func<Exchange, Task> With<T>(Func<AccessState, T, AccessState> change) =>
            exchange => admin.ChangeAsync(exchange, change);
    }

    public Task HandleAsync(Exchange exchange, HttpRoute route) => _handlers.TryGetValue(route, out var handler)
        ? handler(exchange)
        : exchange.ProblemAsync(OfApplication).AsTask();
}
