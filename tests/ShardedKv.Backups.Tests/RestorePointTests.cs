using System.Text;
using ShardedKv.Backups.Points;
using ShardedKv.Backups.Restoring;
using ShardedKv.Backups.Targets;
using ShardedKv.Core.Objects;

namespace ShardedKv.Backups.Tests;

public sealed class RestorePointTests : IDisposable
{
    private readonly BackedUpShard _shard = new();
    private readonly Random _random = new(40);

    public void Dispose() => _shard.Dispose();

    [Theory, InlineData(false), InlineData(true)]
    public void Every_kept_point_restores_its_own_state_and_no_other_file_stays(bool isEncrypted)
    {
        _shard.EncryptionKey = isEncrypted ? new BackupKey(Bytes(32)) : null;
        var states = new Dictionary<PointName, List<string>>();
        Fill(600);
        for (var minute = 0; minute < 70; minute++)
        {
            for (var change = _random.Next(-2, minute == 50 ? 2_000 : 8); change > 0; change--)
            {
                Change($"key-{_random.Next(700)}");
            }

            // Now and then, a second node builds on an older point.
            var parent = minute % 9 == 8 ? _shard.Points[^2] : null;
            states[_shard.TakePoint(parent)] = _shard.State();
            _shard.Prune(TimeSpan.FromMinutes(4));

            Assert.All(_shard.Points, point => Assert.Equal(states[point], _shard.StateAt(point)));
            Assert.InRange(_shard.ManifestOf(_shard.Points[^1]).Shards[0].Layers.Length, 1, Layers.CountMax);
        }

        Assert.Equal(5, _shard.Points.Count);
        Assert.Equal(
            _shard.Points.SelectMany(point => _shard.ManifestOf(point).Files().Append(point.Manifest))
                .Select(file => Path.GetFullPath(file, _shard.Root)).ToHashSet(),
            _shard.Files.ToHashSet());
    }

    [Fact]
    public void A_large_value_counts_as_one_key_unless_an_earlier_version_wrote_the_manifest()
    {
        var id = Guid.NewGuid();
        _shard.Put("large", Bytes(30));
        _shard.Put(ObjectKeys.Record(id), Bytes(30));
        _shard.Put(ObjectKeys.Part(id, 0), Bytes(100));
        _shard.Put(ObjectKeys.Part(id, 1), Bytes(100));

        _shard.IsEarlierVersion = true;
        var earlier = _shard.ManifestOf(_shard.TakePoint());
        _shard.IsEarlierVersion = false;
        var unchanged = _shard.ManifestOf(_shard.TakePoint());
        _shard.Put("small", Bytes(30));
        var changed = _shard.ManifestOf(_shard.TakePoint());

        Assert.Equal((4, 1, 2), (earlier.Keys, unchanged.Keys, changed.Keys));
    }

    [Fact]
    public void After_the_first_point_only_changes_are_written()
    {
        Fill(2_000);
        _shard.Put("expiring", Bytes(5_000), TimeSpan.FromHours(1));
        var full = Added(_shard.TakePoint());
        _shard.Put("key-7", Bytes(100));
        _shard.Delete("key-8");

        Assert.InRange(full, 200_000, 300_000);
        Assert.InRange(Added(_shard.TakePoint()), 100, 400);
        Assert.Equal(0, Added(_shard.TakePoint()));
    }

    [Fact]
    public void Another_value_with_the_same_revision_is_a_change()
    {
        Fill(10);
        _shard.Put("restored", [1], revision: 1);
        _shard.TakePoint();
        _shard.Put("restored", [2], revision: 1);

        Assert.Equal(_shard.State(), _shard.StateAt(_shard.TakePoint()));
    }

    [Fact]
    public void A_damaged_list_of_keys_leads_to_a_full_copy()
    {
        Fill(10);
        _shard.TakePoint();
        File.WriteAllText(_shard.Files.Single(file => file.EndsWith(".keys", StringComparison.Ordinal)), "nothing");
        _shard.Delete("key-1");

        var point = _shard.TakePoint();

        Assert.Single(_shard.ManifestOf(point).Shards[0].Layers);
        Assert.Equal(_shard.State(), _shard.StateAt(point));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Any_changed_byte_and_any_truncation_is_noticed(bool isEncrypted)
    {
        _shard.EncryptionKey = isEncrypted ? new BackupKey(Bytes(32)) : null;
        Fill(2);
        var point = _shard.TakePoint();
        foreach (var file in _shard.Files.Where(file => !file.EndsWith(".keys", StringComparison.Ordinal)))
        {
            var whole = File.ReadAllBytes(file);
            for (var at = 0; at < whole.Length; at++)
            {
                byte[] changed = [.. whole];
                changed[at] ^= (byte)(1 << _random.Next(8));
                foreach (var damaged in new[] { changed, whole[..at] })
                {
                    File.WriteAllBytes(file, damaged);
                    Assert.ThrowsAny<BackupException>(() => _shard.StateAt(point));
                }
            }

            File.WriteAllBytes(file, whole);
        }
    }

    [Fact]
    public void Encrypted_files_show_neither_keys_nor_values_and_need_their_key()
    {
        _shard.EncryptionKey = new BackupKey(Bytes(32));
        _shard.Put("secret-key", "secret-value"u8.ToArray());
        var point = _shard.TakePoint();

        Assert.All(_shard.Files, file =>
            Assert.DoesNotContain("secret", File.ReadAllText(file, Encoding.Latin1), StringComparison.Ordinal));
        _shard.EncryptionKey = new BackupKey(Bytes(32));
        Assert.Equal("was encrypted with another key", FaultOf(point));
        _shard.EncryptionKey = null;
        Assert.Equal("is encrypted, and no key was given", FaultOf(point));
    }

    [Fact]
    public void Points_of_an_earlier_key_stay_whole_until_they_expire()
    {
        var earlier = _shard.EncryptionKey = new BackupKey(Bytes(32));
        Fill(10);
        _shard.TakePoint();
        _shard.Delete("key-1");
        var (point, state) = (_shard.TakePoint(), _shard.State());
        var later = _shard.EncryptionKey = new BackupKey(Bytes(32));
        _shard.TakePoint(isFull: true);

        _shard.Prune(TimeSpan.FromMinutes(1));
        _shard.EncryptionKey = earlier;
        Assert.Equal(state, _shard.StateAt(point));
        _shard.EncryptionKey = later;
        _shard.Prune(TimeSpan.Zero);
        Assert.Equal(3, _shard.Files.Length);
    }

    [Fact]
    public void A_wrong_key_is_named_before_a_choice_among_clusters()
    {
        using var other = new BackedUpShard();
        other.EncryptionKey = _shard.EncryptionKey = new BackupKey(Bytes(32));
        _shard.TakePoint();
        other.TakePoint();
        var folder = PointName.ManifestsOf(other.Cluster);
        Directory.Move(Path.Combine(other.Root, folder), Path.Combine(_shard.Root, folder));
        using var right = BackupSource.Open(_shard.Root, null, _shard.EncryptionKey, OptionNames.Code);
        using var wrong = BackupSource.Open(_shard.Root, null, new BackupKey(Bytes(32)), OptionNames.Code);

        Assert.Throws<BackupKeyException>(() => wrong.Read(null, null, false, default));
        Assert.Contains("2 clusters", Assert.Throws<BackupException>(() => right.Read(null, null, false, default)).Message);
    }

    [Fact]
    public void A_target_that_is_one_level_off_gives_no_empty_cluster()
    {
        _shard.TakePoint();
        using var source = BackupSource.Open(Path.Combine(_shard.Root, "points"), null, null, OptionNames.Code);

        var failure = Assert.Throws<BackupException>(() => StartChoice.Newest.Read(source, "", default));

        Assert.Contains("there are backups in it", failure.Message);
    }

    [Fact]
    public void A_key_file_is_read_however_it_was_saved()
    {
        var (secret, path) = (Bytes(32), Path.Combine(_shard.Root, "key"));
        string[] texts =
            [Convert.ToBase64String(secret), Convert.ToHexString(secret), Convert.ToHexStringLower(secret)];
        foreach (var encoding in new[] { Encoding.ASCII, Encoding.UTF8, Encoding.Unicode })
        {
            foreach (var text in texts)
            {
                File.WriteAllText(path, text + "\r\n", encoding);
                Assert.Equal(new BackupKey(secret).Id, BackupKey.Load(path).Id);
            }
        }

        File.WriteAllText(path, "my password");
        Assert.DoesNotContain(
            "my password", Assert.Throws<BackupKeyException>(() => BackupKey.Load(path)).Message,
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("s3://id:secret@bucket")]
    [InlineData("s3://bucket?secret=secret")]
    [InlineData("s3://bucket?endpoint=secret")]
    [InlineData("https://bucket/secret")]
    public void An_invalid_address_is_refused_without_being_repeated(string address) => Assert.DoesNotContain(
        "secret", Assert.Throws<BackupTargetException>(() => BackupTargets.Open(address)).Message,
        StringComparison.Ordinal);

    private string FaultOf(PointName point) => Assert.Throws<BackupKeyException>(() => _shard.StateAt(point)).Fault;

    private long Added(PointName point) => _shard.ManifestOf(point).BytesAddedBy(point.Id);

    private void Change(string key)
    {
        if (_random.Next(3) == 0)
        {
            _shard.Delete(key);
            return;
        }

        var ttl = _random.Next(4) == 0 ? TimeSpan.FromMinutes(_random.Next(1, 90)) : (TimeSpan?)null;
        _shard.Put(key, Bytes(_random.Next(400)), ttl);
    }

    private void Fill(int keys)
    {
        for (var number = 0; number < keys; number++)
        {
            _shard.Put($"key-{number}", Bytes(100));
        }
    }

    private byte[] Bytes(int count)
    {
        var bytes = new byte[count];
        _random.NextBytes(bytes);
        return bytes;
    }
}
