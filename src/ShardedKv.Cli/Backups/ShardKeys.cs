namespace ShardedKv.Cli.Backups;

/// <param name="Same">Keys of the backup that are as it has them.</param>
/// <param name="Since">Keys of the backup that clients have changed or deleted since it was restored.</param>
/// <param name="Wrong">Keys that are neither: a restore that did not do what it said.</param>
internal readonly record struct ShardKeys(long Same, long Since, long Wrong)
{
    public static ShardKeys operator +(ShardKeys left, ShardKeys right) => new(left.Same + right.Same, left.Since + right.Since, left.Wrong + right.Wrong);
}
