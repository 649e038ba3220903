using System.Buffers.Text;
using ShardedKv.Core.Security;

namespace ShardedKv.Node.Tests.Security;

/// <summary>Saving and restoring users over HTTP.</summary>
[Collection(nameof(SecuredNodes))]
public sealed class AccessBackupTests(SecuredNodes nodes)
{
    private const string Me = "GET /v1/auth/me";

    [Fact]
    public async Task A_restore_brings_a_deleted_user_back_ends_all_sessions_and_is_audited()
    {
        var token = await nodes.UserAsync("returning");
        var login = new { user = "staying", password = "long enough" };
        var content = await SaveAsync();
        await nodes.AdministerAsync("users/delete", new { name = "returning" });
        await nodes.AdministerAsync("users/add", new { name = login.user, login.password });
        var session = (await nodes.SendAsync(null, "POST /v1/auth/login", login)).Json["token"]!.ToString();

        await nodes.AdministerAsync("restore", new { content, check = true });
        var afterCheck = (await UserOfAsync(token), await UserOfAsync(session));
        var answer = await nodes.AdministerAsync("restore", new { content });

        Assert.Equal((null, "staying"), afterCheck);
        Assert.Equal(("returning", null), (await UserOfAsync(token), await UserOfAsync(session)));
        Assert.Equal(200, (await nodes.SendAsync(null, "POST /v1/auth/login", login)).Status);
        Assert.Equal(AccessRestore.Warning, Assert.Single(answer["warnings"]!.AsArray())!.ToString());
        await nodes.AuditAsync(0, "\"request\":\"POST /v1/auth/save\",\"status\":200");
        var audit = await nodes.AuditAsync(0, "\"overwrite\":false,\"check\":false},\"status\":200");
        Assert.DoesNotContain(audit, line => line.Contains(content[..40], StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_restore_that_would_take_the_callers_permission_away_is_refused()
    {
        string[] administer = ["administer"];
        await nodes.AdministerAsync("roles/add", new { name = "promoted" });
        var content = await SaveAsync();
        await nodes.AdministerAsync("roles/change", new { name = "promoted", addPermissions = administer });
        var token = await nodes.UserAsync("promoted", "promoted");

        var answer = await nodes.SendAsync(token, "POST /v1/auth/restore", new { content, overwrite = true });

        Assert.Equal(409, answer.Status);
        Assert.Contains("from you", answer.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_largest_state_fits_into_a_request_and_damaged_content_is_a_bad_request()
    {
        var content = Base64Url.EncodeToString(new byte[AccessState.BytesMax + 16]);

        var answer = await nodes.SendAsync(nodes.Admin, "POST /v1/auth/restore", new { content });

        Assert.Equal(400, answer.Status);
        Assert.Contains("cannot be read", answer.Body, StringComparison.Ordinal);
    }

    private async Task<string> SaveAsync() => (await nodes.AdministerAsync("save"))["content"]!.ToString();

    private async Task<string?> UserOfAsync(string token) =>
        (await nodes.SendAsync(token, Me)).Json["user"]?.ToString();
}
