using System.Buffers;
using System.Globalization;
using System.Text;
using ShardedKv.Cli.Terminal;
using ShardedKv.Http.Json;

namespace ShardedKv.Cli.Security;

/// <summary>Users, roles and tokens as tables for people.</summary>
internal static class AccessText
{
    private const string None = "-";

    public static string Users(IEnumerable<UserDocument> users) => Table(
    [
        ["USER", "ROLES", "PASSWORD", "CERTIFICATE", "RATE LIMIT"],
        .. users.Select(user => new[]
        {
            user.Name, List(user.Roles), YesNo(user.HasPassword), YesNo(user.Certificate), Rate(user.RateLimit),
        }),
    ]);

    public static string User(UserDocument user, AccessDocument access)
    {
        var roles = access.Roles.Where(role => user.Roles.Contains(role.Name)).ToArray();
        return Table(
        [
            ["user", user.Name],
            ["password", YesNo(user.HasPassword)],
            ["certificate", YesNo(user.Certificate)],
            ["tokens", List(access.Tokens.Where(token => token.User == user.Name).Select(token => token.Id))],
            ["rate limit", Rate(user.RateLimit)],
            ["roles", List(user.Roles)],
            .. Rights(roles.SelectMany(role => role.Permissions), roles.SelectMany(role => role.Grants)),
        ]);
    }

    public static string Roles(IEnumerable<RoleDocument> roles) => Table(
    [
        ["ROLE", "BUILT IN", "RATE LIMIT", "PERMISSIONS", "KEYS"],
        .. roles.Select(role => new[]
        {
            role.Name, YesNo(role.BuiltIn), Rate(role.RateLimit), List(role.Permissions),
            List(role.Grants.Select(Grant), "; "),
        }),
    ]);

    public static string Role(RoleDocument role, AccessDocument access) => Table(
    [
        ["role", role.BuiltIn ? $"{role.Name} (built in)" : role.Name],
        ["users", List(access.Users.Where(user => user.Roles.Contains(role.Name)).Select(user => user.Name))],
        ["rate limit", Rate(role.RateLimit)],
        .. Rights(role.Permissions, role.Grants),
    ]);

    public static string Tokens(IEnumerable<ApiTokenDocument> tokens) => Table(
    [
        ["ID", "USER", "EXPIRES", "DESCRIPTION"],
        .. tokens.Select(token => new[] { token.Id, token.User, Time(token.Expires), token.Description ?? None }),
    ]);

    public static string Caller(CallerDocument caller) => Table(
    [
        ["user", caller.User is null ? "(not logged in)" : $"{caller.User} (by {caller.Method})"],
        ["login required", YesNo(caller.LoginRequired)],
        ["roles", List(caller.Roles)],
        .. Rights(caller.Permissions, caller.Grants),
    ]);

    public static string Status(bool isLoginRequired) => Table([["login required", YesNo(isLoginRequired)]]);

    public static string Status(AccessDocument access) => Table(
    [
        ["login required", YesNo(access.LoginRequired)],
        ["users", $"{access.Users.Length}"],
        ["roles", $"{access.Roles.Length}"],
        ["API tokens", $"{access.Tokens.Length}"],
        ["provider", access.Provider is { } provider ? $"{provider.Issuer}, audience {provider.Audience}" : None],
        .. (access.Provider?.Groups ?? []).Select(group => new[] { "group", $"{group.Group}={group.Role}" }),
    ]);

    public static string Time(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);

    private static IEnumerable<string[]> Rights(IEnumerable<string> permissions, IEnumerable<GrantDocument> grants) =>
    [
        ["permissions", List(permissions.Distinct())],
        .. grants.Select(Grant).Distinct().DefaultIfEmpty(None).Select(grant => new[] { "keys", grant }),
    ];

    private static string Grant(GrantDocument grant)
    {
        var prefix = new ArrayBufferWriter<byte>();
        PrintableText.Write(prefix, (grant.Prefix?.Bytes ?? grant.Prefix64?.Bytes ?? default).Span);
        var keys = grant switch
        {
            { Journal: { } name } => $"the journal '{name}'",
            { Collection: { } name } => $"the collection '{MessageText.Cell(name)}'",
            { Queue: { } name } => $"the queue '{name}'",
            _ => prefix.WrittenCount == 0 ? "all keys" : $"'{Encoding.UTF8.GetString(prefix.WrittenSpan)}'",
        };
        return $"{List(grant.Rights)} on {keys}";
    }

    private static string List(IEnumerable<string> items, string separator = ", ") =>
        string.Join(separator, items.DefaultIfEmpty(None));

    private static string YesNo(bool value) => value ? "yes" : "no";

    private static string Rate(int? limit) => limit > 0 ? $"{limit}/s" : None;

    /// <summary>Each cell stays on its line, so that a description cannot pose as another row.</summary>
    private static string Table(string[][] cells)
    {
        var rows = cells.Select(row => row.Select(MessageText.Cell).ToArray()).ToArray();
        var widths = rows[0].Select((_, column) => rows.Max(row => row[column].Length)).ToArray();
        var lines = rows.Select(row => string.Join("  ", row.Select((cell, column) => cell.PadRight(widths[column]))));
        return string.Join(Environment.NewLine, lines.Select(line => line.TrimEnd()));
    }
}
