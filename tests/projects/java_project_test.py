#!/usr/bin/env python3
"""Follows docs/clients/java.md in a small Spring Boot project, and in a build with modules."""

import json
import os
import re
import shutil
import zipfile

from project_case import HERE, ON_REDIS, ProjectCase, main

MANUAL = (HERE.parents[1] / "docs/clients/java.md").read_text()
# tests/audit/audit_test.py runs the JDBC example.
BEAN, WITH_LOCK, _ = re.findall(r"(?ms)^```java\n(.*?)^```", MANUAL)
SCOPED = re.sub(
    r"(?s)  @Override\n  public String acquire.*(?=\n  public static)", WITH_LOCK, BEAN
).replace("Adapter<String>", "ScopedAdapter")
ADAPTER = "lockmark/MyLock.java"
LOCKS = "src/main/java/com/example/shop/OrderLocks.java"
SCRIPT = "src/main/resources/unlock.lua"
CASES = ("exclusion.two-processes", "release.after-takeover")
OWNER = "    String owner = UUID"

MODULE = """<project><modelVersion>4.0.0</modelVersion>
<parent><groupId>com.example</groupId><artifactId>all</artifactId><version>1.0</version>
<relativePath>{parent}</relativePath></parent><artifactId>{name}</artifactId>{more}</project>
"""
NEEDS_CORE = """<dependencies><dependency>
<groupId>com.example</groupId><artifactId>core</artifactId><version>1.0</version>
</dependency></dependencies>"""
ALL_MODULES = """<project><modelVersion>4.0.0</modelVersion>
<parent><groupId>org.springframework.boot</groupId><version>3.5.16</version>
<artifactId>spring-boot-starter-parent</artifactId><relativePath/></parent>
<groupId>com.example</groupId><artifactId>all</artifactId><version>1.0</version>
<packaging>pom</packaging><modules><module>core</module><module>apps/web</module></modules>
</project>
"""


class JavaProject(ProjectCase):
    def setUp(self):
        self.copy_project("java_shop")
        self.environment = {
            **os.environ,
            "LOCKMARK_CACHE": str(self.root.parent / "cache"),
            "LOCKMARK_JAVA_OPTIONS": "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC",
            "MAVEN_OPTS": "-XX:TieredStopAtLevel=1",
        }

    def command(self, *words, status=0, env=None):
        return super().command(*words, status=status, env=env or self.environment)

    def files(self):
        return {file: file.read_bytes() for file in self.root.rglob("*") if file.is_file()}

    def init(self, *folder):
        before = self.files()
        output = self.lockmark("init", "java", *folder).stdout
        self.assertLessEqual(before.items(), self.files().items())
        return output

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def edit(self, name, old, new):
        """Keeps the file's time, which hides the edit from Maven's incremental build."""
        file = self.root / name
        text, times = file.read_text(), file.stat()
        self.assertIn(old, text)
        file.write_text(text.replace(old, new))
        os.utime(file, ns=(times.st_atime_ns, times.st_mtime_ns))

    def fingerprint(self, adapter=ADAPTER):
        """Run the adapter, check that it got locks and changed no file, and identify its code."""
        before = self.files()
        result = self.run_job(adapter, status=None)
        self.assertEqual(self.files(), before)
        self.assertGreater(result["counts"]["granted"], 0)
        self.assertTrue(result["verdict"]["held"], result["verdict"])
        return result["client"]["fingerprint"]

    def audit(self, status, cases=CASES):
        chosen = [word for case in cases for word in ("--case", case)]
        result = self.result_of("audit", *ON_REDIS, "--client", ADAPTER, *chosen, status=status)
        return {case["id"]: case["result"] for case in result["cases"]}

    def error(self):
        words = ("run", "one_client", *ON_REDIS, "--client", ADAPTER, "--out", self.results)
        return self.lockmark(*words, status=2).stderr

    def logs(self):
        return "".join(file.read_text() for file in self.results.rglob("adapter.log"))

    def test_run_gate_and_audit(self):
        self.assertIn(f"--client {ADAPTER}", self.init())
        self.assertIn("already exists", self.lockmark("init", "java", status=2).stderr)
        sample = self.fingerprint()
        self.write(ADAPTER, BEAN)
        self.command("mvn", "-B", "-q", "--strict-checksums", "verify")
        with zipfile.ZipFile(self.root / "target/shop-1.0.jar") as jar:
            self.assertNotRegex("\n".join(jar.namelist()), "MyLock|lockmark")
        self.assertNotEqual(self.fingerprint(), sample)
        self.assertEqual(self.audit(0), dict.fromkeys(CASES, "PASS"))

        shutil.copytree(self.root, self.root.parent / "main")
        self.edit(LOCKS, OWNER, "    for (int i = 0; i < 5; ++i) redis.hasKey(order);\n" + OWNER)
        sides = ("--baseline", f"client=../main/{ADAPTER}", "--candidate", f"client={ADAPTER}")
        # A count needs fewer rounds than a timing, and each round restarts the application.
        brief = ("--metrics", "server_commands_per_acquire", "--block", "1s")
        result = self.result_of("gate", "one_client", *ON_REDIS, *sides, *brief, status=1)
        self.assertEqual(result["verdict"], "REGRESSION")

    def test_callback_passes_until_the_project_breaks_its_lock(self):
        self.init()
        self.write(ADAPTER, SCOPED)
        self.fingerprint()
        self.assertEqual(self.audit(0), dict.fromkeys(CASES, "PASS"))
        self.edit(SCRIPT, "~= ARGV[1] then", "== false then")
        self.assertEqual(self.audit(1, CASES[1:]), {CASES[1]: "FAIL"})

    def test_errors_have_a_file_and_a_line(self):
        def line_of(text, source=BEAN):
            return source[: source.index(text)].count("\n") + 1

        self.init()
        self.write(ADAPTER, BEAN.replace("tryLock", "tryLokc"))
        self.assertIn(f"MyLock.java:{line_of('tryLock')}: error: cannot find symbol", self.error())

        self.write(ADAPTER, BEAN.replace("(OrderLocks.class", '("missing", OrderLocks.class'))
        frame = rf"\n\s+at MyLock.connect\(MyLock.java:{line_of('OrderLocks.class')}\)"
        self.assertRegex(self.error(), rf"(?s)No bean named 'missing'.*{frame}")

        line = line_of(OWNER, (self.root / LOCKS).read_text())
        self.edit(LOCKS, "UUID.randomUUID", "UUID.random")
        self.assertRegex(self.error(), rf"/java_shop/{LOCKS}:{line}:\d+: cannot find symbol")

    def test_module_of_a_larger_build(self):
        shutil.rmtree(self.root / "src")
        self.write("pom.xml", ALL_MODULES)
        self.write("core/pom.xml", MODULE.format(name="core", parent="..", more=""))
        self.write("apps/web/pom.xml", MODULE.format(name="web", parent="../..", more=NEEDS_CORE))
        core = "core/src/main/java/Core.java"
        self.write(core, 'class Core { static String name() { return "first core"; } }')
        self.write("apps/web/src/main/java/Web.java", "class Web extends Core {}")
        self.assertIn("init java apps/web", self.lockmark("init", "java", status=2).stderr)
        adapter = f"apps/web/{ADAPTER}"
        self.assertIn(f"--client {adapter}", self.init("apps/web/src/main/java"))
        self.edit(adapter, "new MyLock()", "System.out.println(Web.name());\n    new MyLock()")

        self.write(".mvn/wrapper/maven-wrapper.properties", "")
        self.write("mvnw", f'echo "$@" >>"{self.root.parent}/builds"\nexec mvn "$@"\n')
        first = self.fingerprint(adapter)
        self.edit(core, "first", "other")
        self.assertNotEqual(self.fingerprint(adapter), first)
        self.assertIn("other core", self.logs())
        self.edit(adapter, "Web.name()", '"module " + Web.name()')
        job = ("run", "contended", *ON_REDIS, "--client", adapter, "--duration", "1s")
        agents = (HERE.parent / "agents/isolated_agents", "2", self.binary)
        done = self.command(*agents, *job, "--format", "json", "--out", self.results, status=None)
        self.assertTrue(done.stdout, done.stderr)
        self.assertGreater(json.loads(done.stdout)["counts"]["granted"], 0)
        builds = (self.root.parent / "builds").read_text().splitlines()
        self.assertEqual(["--strict-checksums" in build for build in builds], [True, True])

    def test_gradle_project_gets_an_init_script(self):
        (self.root / "pom.xml").unlink()
        self.write("build.gradle", "plugins { id 'java' }\n")
        self.write("gradlew", "")
        self.assertIn(re.search(r"(?m)^export CLASSPATH=.*", MANUAL)[0], self.init())
        self.environment.pop("CLASSPATH", None)
        self.assertIn("CLASSPATH is not set", self.error())


if __name__ == "__main__":
    main()
