using ShardedKv.Backups.Targets;

namespace ShardedKv.S3.Tests;

/// <summary>Each test keeps one target open, as a node does for all of its life.</summary>
public sealed class CredentialTests : IDisposable
{
    private const string SignOnAdvice = "run 'aws sso login'";

    private static readonly TimeSpan BeyondExpiry = TimeSpan.FromHours(2);

    private readonly AwsStandIn _aws = new();
    private readonly IBackupTarget _target;

    public CredentialTests() => _target = BackupTargets.Open(_aws.Target);

    private Identities Identities => _aws.Identities;

    public void Dispose()
    {
        _target.Dispose();
        _aws.Dispose();
    }

    [Fact]
    public void A_role_is_assumed_and_assumed_again_after_it_expires()
    {
        SdkEnvironment.Set("AWS_PROFILE", "role");

        var (first, second) = (KeyInUse(), KeyInUse());
        Identities.Pass(BeyondExpiry);

        Assert.Equal(("AssumeRole-1", "AssumeRole-1", "AssumeRole-2"), (first, second, KeyInUse()));
    }

    [Fact]
    public void A_web_identity_is_renewed_with_the_token_that_is_in_its_file_by_then()
    {
        var file = UseWebIdentity();
        File.WriteAllText(file, Identities.Token);

        var first = KeyInUse();
        File.WriteAllText(file, Identities.Token = "second-token");
        Identities.Pass(BeyondExpiry);

        Assert.Equal(("AssumeRoleWithWebIdentity-1", "AssumeRoleWithWebIdentity-2"), (first, KeyInUse()));
    }

    [SkippableFact]
    public void A_single_sign_on_is_refreshed_after_it_expires()
    {
        Skip.If(OperatingSystem.IsWindows(), "the AWS SDK looks for sign-ons only in the real user's profile");
        SdkEnvironment.Set("AWS_PROFILE", "sso");
        Identities.SignOn();

        var first = KeyInUse();
        Identities.Token = "second-token";
        Identities.Pass(BeyondExpiry);

        Assert.Equal(("SignOn-1", "SignOn-2"), (first, KeyInUse()));
    }

    [SkippableFact]
    public void A_single_sign_on_that_has_ended_says_what_to_do_and_that_helps_without_a_restart()
    {
        Skip.If(OperatingSystem.IsWindows(), "the AWS SDK looks for sign-ons only in the real user's profile");
        SdkEnvironment.Set("AWS_PROFILE", "sso");
        Identities.SignOn();
        KeyInUse();

        Identities.RefreshesSignOns = false;
        Identities.Pass(BeyondExpiry);
        var failure = Failure();
        Identities.Token = "second-token";
        Identities.SignOn();

        // The SDK repeats a refusal for up to five seconds before it asks again.
        Identities.Pass(TimeSpan.FromSeconds(6));

        Assert.Contains(SignOnAdvice, failure, StringComparison.Ordinal);
        Assert.Equal("SignOn-2", KeyInUse());
    }

    [SkippableFact]
    public void A_single_sign_on_that_was_revoked_says_what_to_do()
    {
        Skip.If(OperatingSystem.IsWindows(), "the AWS SDK looks for sign-ons only in the real user's profile");
        SdkEnvironment.Set("AWS_PROFILE", "sso");
        Identities.SignOn();
        Identities.Token = "another-token";

        Assert.Contains(SignOnAdvice, Failure(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_role_that_is_denied_gives_the_reason_of_the_token_service()
    {
        SdkEnvironment.Set("AWS_PROFILE", "forbidden-role");

        var failure = Failure();

        Assert.Contains("backups-of-others", failure, StringComparison.Ordinal);
        Assert.EndsWith("These credentials lack the role (AccessDenied)", failure, StringComparison.Ordinal);
    }

    [Fact]
    public void A_profile_that_does_not_exist_is_named()
    {
        SdkEnvironment.Set("AWS_PROFILE", "mistyped");

        Assert.Contains("\"mistyped\" profile", Failure(), StringComparison.Ordinal);
    }

    [Fact]
    public void Without_credentials_the_failure_says_how_to_give_them_and_what_was_tried()
    {
        var failure = Failure();

        Assert.Contains("no usable credentials were found; set AWS_ACCESS_KEY_ID", failure, StringComparison.Ordinal);
        Assert.Contains("\"default\" profile", failure, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', failure);
    }

    [Fact]
    public async Task A_token_service_that_hangs_does_not_hold_up_a_caller_that_gives_up()
    {
        SdkEnvironment.Set("AWS_PROFILE", "role");
        using var giveUp = new CancellationTokenSource();
        var answer = new TaskCompletionSource<Answer?>();
        _aws.Intercept = _ =>
        {
            giveUp.Cancel();
            return answer.Task;
        };

        var listing = Task.Run(() => _target.List("points/", giveUp.Token).ToList());

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => listing.WaitAsync(TimeSpan.FromSeconds(30)));
        answer.SetResult(null);
    }

    private static string UseWebIdentity()
    {
        var file = Path.Combine(SdkEnvironment.Home, "web-identity");
        SdkEnvironment.Set("AWS_WEB_IDENTITY_TOKEN_FILE", file);
        SdkEnvironment.Set("AWS_ROLE_ARN", Identities.Role);
        return file;
    }

    private string? KeyInUse()
    {
        Assert.Empty(_target.List("points/", default));
        return Identities.LastKey;
    }

    private string Failure() => Assert.Throws<BackupTargetException>(KeyInUse).Message;
}
