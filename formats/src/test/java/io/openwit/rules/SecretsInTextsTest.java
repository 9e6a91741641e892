package io.openwit.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.openwit.columnar.bytes.Bytes;
import io.openwit.columnar.bytes.Slice;
import io.openwit.rules.redact.FieldNameRedactionHint;
import io.openwit.rules.redact.SearchedText;
import io.openwit.rules.redact.SecretNameAsValueDetector;
import io.openwit.rules.redact.SensitiveKind;
import io.openwit.rules.redact.SensitiveValueFinder;
import io.openwit.testing.Effort;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// The forms in which programs write secrets and addresses. Each line of a text block is one case, in which `«»`
/// encloses a secret, `‹›` encloses an address, and `¶` is a line break. All other bytes must stay.
class SecretsInTextsTest {
    private static final ObjectMapper JSON = new ObjectMapper();

    private final Redactor redactor = new Redactor(new Sha256TextHasher());

    @BeforeEach
    void findAllKinds() {
        redactor.rules(RedactionRules.of(Set.of(SensitiveKind.values())));
    }

    @Test
    void allValuesOfAnObjectOrListUnderASecretsNameAreFound() {
        assertCases("""
                {"password":{"old":"«a»","new":{"x":["«b»","«c}»"]},"minLength":8,"set":true},"user":"ann"}
                {"api_key": ["«a»", null, "«b»"], "n": 1}
                {"passwords":["«a»","«b»"],"token":{"type":"Bearer","id":"«abc123def»"}}
                {"token":{"password":{"a":"«b»"},"kind":"short"}}
                {'password': {'old': '«a»', 'new': b'«b»'}, 'user': 'ann'}
                { password: { old: '«a»', pin: «9876» }, user: 'ann' }
                password={old=«a», new=«b:c»} user=ann
                password=['«a»', '«b»'] user=ann
                {"password"=>{"old"=>"«a»"}, "user"=>"ann"}
                {¶  "password": {¶    "old": "«a»"¶  },¶  "user": "ann"¶}
                bad {"password":{"old":"«a»",¶ at a.b(C.java:1)
                password=«{aB3=x9!»
                password=«[a,b]c» password=«{bcrypt}x» user=ann
                {"key":"password","value":{"stringValue":"«x»"}}
                {"key":"password","value":{"intValue":"«987654»"}}
                secret: {name: db, data: «x»}
                """);
    }

    @Test
    void aNumberInAnObjectUnderASecretsNameBecomesAString() {
        assertThat(redacted("{\"password\":{\"old\":987654},\"pwd\":[1,2],\"n\":987654}"))
                .isEqualTo("{\"password\":{\"old\":\"<secret>\"},\"pwd\":[\"<secret>\",\"<secret>\"],\"n\":987654}");
    }

    @Test
    void theLastNumberOfAListThatIsCutOffInsideAStringIsMasked() {
        assertThat(redacted("{\"log\":\"{\\\"password\\\":[\\\"x1\\\",686821329018\\n\",\"n\":987654}"))
                .doesNotContain("686821329018").endsWith("\"n\":987654}");
        assertThat(redacted("{\"log\":\"{\\\"password\\\":[1234,686821329018\",\"n\":987654}"))
                .doesNotContain("686821329018").endsWith("\"n\":987654}");
    }

    /// Docker adds the line break to a line that is cut off, and a value that was read from a file often has one.
    @Test
    void aLineBreakAfterAValueDoesNotHideThatItIsASecret() {
        assertThat(redacted("{\"log\":\"{\\\"cookie\\\":[\\\"x\\\",\\\"ab68522742200394\\n\",\"n\":987654}"))
                .doesNotContain("ab68522742200394").endsWith("\",\"n\":987654}");
        assertThat(redacted("{\"signature\":\"9f86d081884c7d659a2feaa0c55ad015\\r\\n\",\"token\":\"expired\\n\"}"))
                .isEqualTo("{\"signature\":\"<secret>\",\"token\":\"expired\\n\"}");
    }

    @Test
    void aHeaderWithCookiesIsHiddenAsAWhole() {
        assertCases("""
                Cookie: «sid=a; theme=dark; n=1»
                > cookie: «a=1;b=2»¶> accept: */*
                < Set-Cookie: «sid=a; Expires=Wed, 21 Oct 2026 07:28:00 GMT; Path=/; HttpOnly»¶< Age: 1
                Set-Cookie: «a=1; Path=/, b=2; Expires=Wed, 21 Oct 2026 07:28:00 GMT» status=200
                Cookie: «a="x y"; name=Ann Lee; e=; u=a%20b; sid=c==» took 3ms
                Cookie: «CognitoIdentityServiceProvider.0123456789abcdefghijklmnop.ann-lee-1234.idToken=a; b=2»
                curl -H 'Cookie: «a=1; b=2»' -H "Cookie: «c=3; d=4==»" http://a
                {"headers":{"cookie":"«a=1; b=2»","set-cookie":["«c=3; Secure»","«d=4»"],"host":"a"}}
                { headers: { cookie: '«a=1; b=2»', 'set-cookie': [ '«c=3»' ] } }
                {"key":"http.request.header.cookie","value":{"arrayValue":{"values":[{"stringValue":"«a=1»"}]}}}
                map[Cookie:[«a=1; b=2»] Set-Cookie:[«c=3; Path=/ d=4»] Host:[a]]
                {cookie=«a=1; b=2», host=a}
                [(b'cookie', b'«a=1; b=2»')] HTTP_COOKIE=«a=1» cookieHeader="«b=2; c=3»"
                cookies: «a=1; b=2»
                Cookie: «a=1; b="cut off»
                {"cookies":{"sid":"«s:abc123»","theme":"«dark»"}} session_cookie=«abc123def»&next=/
                {"req":{"cookies":{"PHPSESSID":"«12345678901234567890»","session":"«abcSEKRET»"}}}
                Cookie: «cart[1]=2; PHPSESSID=X123» status=200
                Cookie: «a+b=1; sid=X»¶Cookie: «a:b=1; sid=X»¶Cookie: «consent; sid=X» user=ann
                map[Cookie:[«cart[1][2]=2; sid=X»] Host:[a]]
                """);
        assertThat(redacted("Cookie: g={\"i\":\"b\",\"l\":0}; sid=leak took 3ms")).endsWith("}<secret> took 3ms");
    }

    @Test
    void aNumberOfJsonIsACardOnlyWith15DigitsOrMore() {
        String sent = "{\"ns\":4000000000006,\"b\":\"4000000000006\",\"size\":4111111111111111.0} n=4000000000006";

        assertThat(redacted(sent))
                .isEqualTo("{\"ns\":4000000000006,\"b\":\"<card>\",\"size\":\"<card>\"} n=<card>");
    }

    @Test
    void proseAboutCookiesStays() {
        assertCases("""
                invalid cookie: signature does not match, user=ann
                cookie: accepted by user id=7
                Cookie: not set¶Set-Cookie header is missing
                accepted cookies: analytics and marketing
                Possible SYN flooding on port 80. Sending cookies. net.ipv4.tcp_syncookies = 1
                cookie_name=sid cookie_domain=a.example cookie_consent=true cookies=3 cookie=0x0
                {"cookie":"chocolate chip with nuts","tough-cookie":"4.1.3","cookie":{"maxAge":600}}
                at parse (/app/node_modules/cookie/cookie.js:12:3)
                """);
    }

    @Test
    void passwordsInTheShortOptionsOfCurlAndMysqlAreFound() {
        assertCases("""
                curl -u admin:«x» http://a:80 -uadmin:«x:y» -sSu admin:«x» -U proxy:«x»
                + /usr/bin/curl http://a --user admin:«x» --proxy-user proxy:«x» --user=admin:«x»
                curl -u 'admin:«a b»' -u "Ann Lee:«a;b»" -u admin:'«a b»' -u "admin":"«x»" '-uadmin:«a b»' http://a
                curl -H 'Accept: a; b' -d '{"a":"b | c",¶"d":1}' \\¶  -u admin:«a|b» -b 'sid=«a; b=2»' http://a
                Command '['curl', '-u', 'admin:«x»', 'http://a']' returned 7
                [curl, -u, admin:«x», http://a]
                {"cmd":"curl.exe","args":["--user","admin:«x»"]}
                curl -u «0123456789abcdefXYZ»: http://a
                mysql -u root -p«x» -P3306 shop
                mysqldump -e "select 1; select 2" -p'«a b»' -p"«x»" shop | ssh -p22 db
                sh -c "mariadb-dump -p«12345» shop" && mysqladmin ping -p«p@ss!»; mkdir -pv x
                ssh -p22 db docker exec mysql mariadb -p«x»
                sudo: COMMAND=/usr/bin/mysql -p«x»
                {"command":["mysql","-p«a b»","shop"]}
                cmd=mysql -p«x»¶msg="mysql -p«x»"¶note="mysql -p«x»"¶docker exec db mysql -p«x»
                sudo -n mysql -p«x»¶sudo -n curl -u ann:«x» https://a
                sudo -E mysql -p«x»¶sh -c mysql -p«x»¶kubectl exec db -- mysql -p«x»¶sudo -u mysql mysql -p«x»
                docker exec mysql curl -u a:«x»¶docker run --rm curlimages/curl -u a:«x»
                /opt/tools/curl -u admin:«x»¶/opt/mysql/mysql -p«x»¶~/curl -u a:«x»¶["/opt/x/curl","-u","a:«x»"]
                C:\\Windows\\System32\\curl.exe -u a:«x»
                curl -sNu a:«x» -Gsu a:«x» -pu a:«x»
                time -p mysql -p«x»¶watch -d mysql -u root -p«x» shop¶strace -t curl -u a:«x»
                ["time","-p","mysql","-p«x»"]¶['watch', '-d', 'mysql', '-u', 'root', '-p«x»']
                strace -f curl -u a:«x»¶PROXY="" curl -u a:«x»
                curl -4su a:«x»
                curl -#u a:«x»
                """);
    }

    @Test
    void theShortOptionsOfOtherCommandsStay() {
        assertCases("""
                mkdir -p x; ssh -p22 mysql-1; docker run -u 1000:1000 curl
                mysql -u root -p shop -P3306 --port=3306 --protocol=tcp
                {"cmd":"mysql -p","next":"ssh -p22"} ["mysql","-p","shop"] sh -c 'mysql -p' x
                curl -u admin http://a:80 -u admin: -U : --user-agent a:b -b cookies.txt
                curl http://a && docker run -u 1000:1000 a
                {"service":"mysql","cmd":"ssh -p22"} msg="ran curl x" cmd="docker run -u 1000:1000"
                mysql shop¶ssh -p22 db
                docker run --name mysql -p3306:3306 -u 1000:1000 mysql:8
                find /var/lib/mysql -print; ssh root@mysql -p22; libcurl -u a:b
                service=mysql cmd="ssh -p22 h"
                service=mysql cmd=find / -print -perm 644
                sudo -u mysql mkdir -pv /data¶["sudo", "-u", "mysql", "mkdir", "-pv", "/data"]
                curl https://h & ssh -p2222 h¶mysql shop & ssh -p2222 h
                docker run --network mysql -p3306:3306 img¶docker run -v $PWD/a:/data/mysql -p3306:3306 img
                docker run -h mysql -p3306:3306 img¶ssh -l mysql -p22 db
                ["ssh","-l","mysql","-p22","db"]¶["docker","run","-h","mysql","-p","3306:3306","-p3307:3307"]
                ["curl","-pedantic"]¶mysql -b a=b¶wget https://h/mysql -pq¶find /data/mysql -print
                """);
    }

    @Test
    void signedUrlsAndWebhooksLoseTheirSecret() {
        assertCases("""
                https://a.blob.example/c?sv=2022-11-02&sig=«Zm9v%2Bbar%3D»&sp=r
                GET /k?X-Amz-Expires=60&X-Amz-Signature=«abcdef» HTTP/1.1
                /k?X-Goog-Signature=«0a1b2c3d» /k?Expires=1&Signature=«a~b-c_de»&Key-Pair-Id=K1
                /k?a=1&amp;sig=«abcdef» /k?hmac=«0a1b2c3d»
                SignedHeaders=host, Signature=«0123456789abcdef0123456789abcdef»
                X-Hub-Signature-256: «sha256=0123456789abcdef0123456789abcdef»
                oauth_signature="«tnnArxj06cWHq44gCs1OSKk%2FjLY%3D»"
                /api/run?code=«0123456789abcdefABCDEF==»&n=1 /send?key=«0123456789abcdef0123»
                https://hooks.slack.com/services/«TAAA/BBBB/madeup» failed
                https://hooks.slack.com/triggers/«E01AB/123456/abcdef»
                Max retries exceeded with url: /services/«T01ABCDEF/B01ABCDEF/madeUpMadeUp» (Caused by
                https://discord.com/api/v10/webhooks/«123456789012345678/made-up_madeUp»?wait=true
                https://a.webhook.office.com/webhookb2/a/IncomingWebhook/«0123456789abcdef/0a-1b»
                https://hooks.zapier.com/hooks/«catch/123456/abc1def/»
                https://chat.example/hooks/«abcdefghij0123456789abcdef»
                https://api.telegram.org/bot«123456:made-up_madeUp»/sendMessage
                started with «1234567890:AAmadeUpmadeUpmadeUpmadeUpmadeUp-_1».
                """);
    }

    @Test
    void passwordsInSqlAreFound() {
        assertCases("""
                CREATE ROLE ann WITH PASSWORD '«x»' VALID UNTIL 'infinity'
                alter user ann with encrypted password '«it''s me»';
                create role ann nosuperuser password E'«x»';
                ALTER ROLE ann PASSWORD $$«a'b»$$; ALTER ROLE bob PASSWORD $p$«a$$b»$p$;
                CREATE USER MAPPING FOR ann SERVER s OPTIONS (user 'ann', password '«x»')
                CREATE USER 'ann'@'%' IDENTIFIED BY '«x»', 'bob'@'%' IDENTIFIED BY "«y»"
                grant all on *.* to ann identified by '«x»'
                'ann'@'%' identified by '«x»'
                ALTER USER ann IDENTIFIED WITH caching_sha2_password BY '«x»' REPLACE '«y»'
                ALTER USER ann IDENTIFIED WITH 'mysql_native_password' AS '«*0A1B»'
                ALTER USER ann IDENTIFIED VIA ed25519 USING PASSWORD('«x»')
                ALTER USER ann¶  IDENTIFIED¶  BY PASSWORD '«*0A1B»'
                SET PASSWORD FOR 'ann'@'localhost' = '«x»'; set password for ann = password('«y»')
                ALTER USER ann IDENTIFIED BY «tiger» REPLACE «lion»; create user bob identified by «tiger»;
                ALTER USER ann IDENTIFIED BY VALUES '«S:0A1B»'
                CREATE LOGIN ann WITH PASSWORD = N'«x»' OLD_PASSWORD = '«it''s»'
                CREATE SECRET (TYPE s3, KEY_ID 'a', SECRET '«x»')
                COPY t FROM 's3://b' SECRET_ACCESS_KEY '«x»' SESSION_TOKEN '«abc123»'
                """);
    }

    @Test
    void aNameMayHaveANumberOrASuffix() {
        assertCases("""
                password1=«a»&password2=«b»&new_password_12=«c»&password[0]=«d»&password[old]=«e»
                SECRET_KEY_BASE=«a» API_KEY_2=«b» API_KEY_V2=«c» DB_PASSWORD_PROD=«d» PRIVATE_KEY_BASE64=«e»
                {"password1":"«a»","passwordConfirm":"«b»","password_hash":"«c»","secretValue":"«d»"}
                password2: «a» secret_key_base: «b» token1=«abc123»
                API_KEY_BILLING=«0123456789abcdef0123» ENCRYPTION_KEY=«abc123»
                run --password2 «a»
                DB_PASSWORD_REPLICA=«hunter2»
                SMTP_PASSWORD_MAIN=«Tr0ub4dor&3»
                DB_PASSWORD_EU2=«P@ssw0rd»
                db_password_replica=«Zx9aB8cD7eF6gH5iJ4kL»
                dbPasswordReplica=«x» db-password-replica=«x» db.password.replica=«x»
                smtpPasswordMain=«hunter2» db-password-eu=«hunter2» db.password.eu=«hunter2» dbPasswordEU=«hunter2»
                apiKeyBilling=«Zx9aB8cD7eF6gH5iJ4kL» client-secret-eu=«Zx9aB8cD7eF6gH5iJ4kL»
                passwordText=«abc»
                APP_KEY=«base64:bWFkZVVwMW1hZGVVcDJtYWRlVXAz+/8=»
                credentials=«Zq37abcdef1234567»
                credentials: «Zq37abcdef1234567»
                """);
    }

    @Test
    void furtherWordsMayFollowANameInEachSpelling() {
        assertCases("""
                DB_PASSWORD_SERVICE=«hunter22» DB_PASSWORD_MANAGER=«hunter22» db_password_controller=«hunter22xx»
                API_KEY_SERVICE=«9f8e7d6c5b4a392817061234» SECRET_KEY_SERVICE=«9f8e7d6c5b4a392817061234»
                DB_PASSWORD_EU=«hunter» db-password-eu=«hunter» db.password.eu=«hunter» dbPasswordEu=«hunter»
                passwordAdmin=«letmein» clientSecretGithub=«hunter22» dbPassword2Eu=«x» {"passwordAdmin":"«letmein»"}
                dbPasswordReadOnly=«hunter22» DB_PASSWORD_READ_ONLY=«x» db.password.read-only=«x»
                accessTokenGithub=«9f8e7d6c5b4a392817061234» access-token-github=«9f8e7d6c5b4a392817061234»
                dbPasswordEu: «hunter22» DB_PASSWORD_SERVICE: «hunter22» {User:ann PasswordAdmin:«hunter22» Port:1}
                ClientSecretGithub: «9f8e7d6c5b4a392817061234»
                DB_PASSWORD_PROVIDER=«hunter22» db_password_myOwnHostName=«hunter22» db_password_tokenEu=«hunter22»
                """);
    }

    @Test
    void classesFilesAndDescriptionsOfASecretStay() {
        assertCases("""
                c.e.PasswordFilter: AuthenticationFailed
                PasswordChecker: user1234 failed; c.e.PasswordChecker   : user1234; INFO:PasswordChecker:user1234
                password.js:123:456789 (PasswordUtil.java:123456) /app/password.html:line123
                passwordAuthentication=keyboard-interactive password.provider=org.acme.VaultProvider
                password_reset_url=https://a.example/reset1 passwordMinLength=1024 apiKeyHeader=X-Key
                password-service: started; secret.yaml: no such file; llm.token_count.prompt=123456
                docker login --password-stdin registry.example
                """);
    }

    @Test
    void theValueOfAPairWithASecretsNameIsFound() {
        assertCases("""
                [{"name":"DB_PASSWORD","value":"«x»"},{"name":"HOST","value":"db"}]
                [{"value":"db","name":"HOST"},{"value":"«x}»","name":"DB_PASSWORD"},{"value":"db"}]
                {"Name":"db.password","Type":"SecureString","Value":"«x»"}
                {"ParameterKey":"DBPassword","ParameterValue":"«x»"}
                {"field":"password","oldValue":"«x»","newValue":"«y»"}
                {"name":"X-Api-Key","values":["«x»"]}
                {'name': 'DB_PASSWORD', 'value': '«x»'} { key: 'apiKey', value: '«y»' }
                EnvVar{Name:DB_PASSWORD,Value:«x»,ValueFrom:nil,} {Name:DB_PASSWORD Value:«y»}
                name=DB_PASSWORD value=«x» name=HOST value=db
                - name: DB_PASSWORD¶  value: «x»¶- name: API_KEY¶  valueFrom: a¶- value: db
                {"name":"DB_PASSWORD","description":"main - db, see {docs","value":"«x»"}
                {"Name":"/prod/db/password","Type":"SecureString","Value":"«x»"}
                <ws:Password Type="urn:a#PasswordText">«x»</ws:Password> <password><![CDATA[«a<b»]]></password>
                <add key="password" value="«x»"/><add key="host" value="db"/>
                <user><name>ann</name><ns:Password>«x y»</ns:Password></user> use <password> here
                [('host', 'a'), ('x-api-key', '«x»'), (b'authorization', b'Bearer «y»')]
                [["Host","a"],["X-Api-Key","«x»"]] setProperty("db.password", "«y»")
                ["Host","a","X-Api-Key","«abc123»","Accept","b"]
                ["run","--password","«x»","--user","ann"]
                {"name":"user[password]","value":"«hunter2»"}
                {"container_name":"shop","value":"«hunter2»","name":"password"}
                {"name":"DB_PASSWORD","meta":{"a":1},"value":"«hunter2»"}
                {"value":"«hunter2»","meta":{"a":{}},"name":"DB_PASSWORD"}
                ('password', '«letmein»') ('password', '«123»') ["--password","«email»"]
                """);
    }

    @Test
    void aValueBeforeItsNameIsFoundFarFromTheStartOfItsObject() {
        assertCases("""
                {"note":"%1$s","value":"«hunter2»","name":"api_key"}
                [{"note":"%1$s","value":"7"},{"name":"api_key"}]
                {"note":"%1$s","value":"7","name":"retries"}
                """.formatted("word ".repeat(100)));
    }

    @Test
    void aValueIsFoundBesideTheEscapesOfRsyslog() {
        assertCases("""
                peer#011‹203.0.113.9›#011refused#015#012‹2001:db8::7›#012
                config#012#011db.password#011= «Zq7hunterX1»
                config#012#011db.password#011= «Zq7hunterX1»#012#011db.user#011= ann
                {#012#011"password": {#012#011#011"old":#011"«a»"#012#011}#012}
                #033[1mpassword#033[0m=#033[32m«x»#033[0m from #033[1;31m‹203.0.113.9›#033[0m
                ALTER USER ann#012  IDENTIFIED#012  BY '«x»'
                Host: a#015#012Authorization: OAuth «Zq7hunterX1»#015#012Accept: b
                key#011«ghp_madeUpMadeUpMadeUp01»
                """);
        assertThat(redacted("charged#0114111111111111111#011EUR#012DE89370400440532013000"))
                .isEqualTo("charged#011<card>#011EUR#012<iban>");
    }

    @Test
    void anEscapeOfRsyslogNeverShortensAValue() {
        assertCases("""
                password=«ab#012cd» password=«#011ab» {"password":"«ab#012cd»"} pg://ann:«ab#015cd»@db
                password=«ab#012Authorization:» OAuth «Zq7hunterX1»
                key «-----BEGIN PRIVATE KEY-----»«#012bWFkZVVw#012-----END PRIVATE KEY-----»#012 loaded
                """);
    }

    @Test
    void numbersAndColoursAfterAHashSignStay() {
        assertCases("""
                issue #012, colours #011abc #033 #015, order#0123456, invoice #0004111111111111111, #01, #
                1234#0: *5 open() failed#012#011at a.b(C.java:1)#012
                Authorization: OAuth failed#012#011at a.b(C.java:1)
                """);
    }

    @Test
    void theCredentialsOfAnAuthorizationHeaderAreFoundWhateverTheScheme() {
        for (String scheme : "OAuth oauth Api-Key ApiKey Token Negotiate NTLM Splunk GenieKey SSWS Acme"
                .split(" ")) {
            assertCases("""
                    sent Authorization: SCHEME «Zq7hunterX1aB3dE5fG7hJ9kL» to db
                    Proxy-Authorization: SCHEME «Zq7hunterX1»¶Accept: b
                    curl -H "authorization: SCHEME «WnE3aHVudGVyWDE=»" -H 'Authorization: SCHEME «Zq7hunterX1»' a
                    map[Authorization:[SCHEME «Zq7hunterX1»] Host:[a]] {Authorization=SCHEME «Zq7hunterX1», Host=a}
                    HTTP_AUTHORIZATION=SCHEME «0123abcd-0123-4567-89ab-0123456789ab»
                    {Name:Authorization Value:SCHEME «Zq7hunterX1»}
                    """.replace("SCHEME", scheme));
        }
        assertCases("""
                Authorization: SharedKey «account:bWFkZVVwMW1h+/8=»
                Authorization: Api-Key «madeupmadeupmadeup» Authorization: NTLM «abc123»
                Authorization: Client-ID «0123abcd4567ef8»
                Authorization: Signed «Zq7hunterX1aB3dE5fG7hJ9kL» Authorization: acme «Zq7hunterX1aB3dE5fG7hJ9kL»
                """);
    }

    @Test
    void theParametersOfAnAuthorizationHeaderAreFound() {
        assertCases(
                """
                        Authorization: Digest username="ann", realm="shop-2", nonce="«0a1b2c»", nc=00000001, response="«3d4e5f»"
                        Authorization: Digest username=ann,response=«3d4e5f»,algorithm=SHA-256 sent
                        Authorization: Hawk id="a", mac="«bWFkZVVwM1==»" Authorization: hmac-auth a=«abc123»&b=«def456»
                        Authorization: OAuth oauth_consumer_key="«abc123»", oauth_signature_method="HMAC-SHA1"
                        Authorization: Token «token=»"«Zq7hunterX1»"
                        Authorization: «AWS4-HMAC-SHA256» Credential=«a/20261228/s3», SignedHeaders=host;date, Signature=«0a1b2c»
                        ('Authorization', 'Digest username="ann@shop", uri="/a.html", response="«3d4e5f»"')
                        """);
    }

    @Test
    void anAttributeLosesTheCredentialsOfAnyScheme() {
        FieldNameRedactionHint hint = FieldNameRedactionHint.of("http.request.header.proxy-authorization");

        assertThat(redacted("OAuth Zq7hunterX1", hint)).isEqualTo("<secret>");
        assertThat(redacted("Digest username=\"ann@example.com\", response=\"3d4e5f\"", hint))
                .isEqualTo("Digest username=\"<email>\", response=\"<secret>\"");
        assertThat(redacted("not needed", hint)).isEqualTo("not needed");
    }

    @Test
    void proseAboutAuthorizationStays() {
        assertCases(
                """
                        Authorization: failed for user ann; Authorization: denied User1234; authorization: missing header
                        Authorization: OAuth failed; Authorization: NTLM authentication failed; Authorization: Digest mismatch
                        Authorization: user John1234 is locked; Authorization: unauthorized user1234; Authorization: OK 123456
                        Authorization: Payment 12345678 approved; authorization: check user=user1234, result=ok
                        Authorization: GET /api/v1/Users/1234; Authorization: see https://a.example/v1/docs
                        Authorization: until 2026-12-28T10:00:00Z; Authorization: OAuth InvalidGrantException
                        token: Acme Zq7hunterX1
                        authorization: transaction 550e8400-e29b-41d4-a716-446655440000 declined
                        authorization: payment pi_3MtwBwLkdIwHu7ix28a3tqPa captured; Authorization: Forbidden User1234 lacks role
                        Authorization: ok req_id=7f3a9c0d1e2b4a5c6d
                        """);
    }

    @Test
    void aWordAfterOneDashOrInAUsageTextMustLookLikeAToken() {
        assertCases("""
                INFO -Password updated successfully; UserService -Secret loaded from vault
                ann -password incorrect for user; usage: app [-password PASSWORD] [--password word]
                app -password «swordfish» -v; app -password «Zq7hunterX1» input
                cmd=[-password «Zq7hunterX1» -v] cmd=[--password «Zq7hunterX1» -v]
                """);
    }

    @Test
    void anOptionInACommandLineIsFoundAsInAList() {
        for (String option : "--db.password --db_password -password -Password --DB_PASSWORD -db.api-key".split(" ")) {
            assertCases("""
                    ["app","OPTION","«letmein»","--n","1"]
                    started app OPTION «letmein» --n 1 OPTION=«x»
                    OPTION "«let me in»" OPTION '«x»'
                    sh -c 'OPTION «letmein»' args=OPTION «letmein»
                    app \\¶OPTION «letmein»¶\tOPTION\t«Zq7hunterX1» OPTION   «Zq7hunterX1»
                    "app" "OPTION" "«letmein»" 'OPTION' '«x»'
                    """.replace("OPTION", option));
        }
    }

    @Test
    void proseAboutOptionsStays() {
        assertCases("""
                use -password to log in; the --db.password option; -password is required; main -Password changed
                app --db.password --verbose -token expired --db.password_file /run/db1 -password_length 12
                re-password ann, unknown flag '-password' given, [--password PASSWORD] --db.password <value>
                  -password string¶  --db.password    The password of the user
                """);
    }

    @Test
    void thePasswordInAJdbcUrlOfOracleIsFound() {
        assertCases("""
                cannot reach jdbc:oracle:thin:app/«Zq7hunterX1»@db:1521/shop
                jdbc:oracle:oci:app/«x»@shop jdbc:oracle:oci8:C##APP[ann]/«a#b/c»@ JDBC:ORACLE:THIN:app/«x»@db:1521:shop
                url=jdbc:oracle:thin:app/«p@ss»@//db:1521/shop?a=b@c, user=ann@db
                jdbc:oracle:thin:"App"/"«p@ss w»"@(DESCRIPTION=(ADDRESS=(HOST=db)))
                jdbc:p6spy:oracle:thin:app/«x»@(DESCRIPTION=(ADDRESS=(HOST=db)))
                jdbc:oracle:thin:@//db:1521/shop jdbc:oracle:thin:/@wallet jdbc:oracle:thin:@db:1521/shop,ann@db
                jdbc:oracle:thin:app/@db jdbc:oracle:thin:app/****@db jdbc:oracle:thin:db:1521/shop oracle: a/b@c
                """);
    }

    /// The opening brace is a part of the value, as it is in `password={x`.
    @Test
    void aPasswordInTheBracesOfOdbcIsFound() {
        assertCases("""
                cannot open Driver={x};Uid=app;Pwd=«{a;b=Zq7hunterX1»};
                Uid=app; PWD=«{a b}};c="d»};Server=db
                Password=«{a=b»};Uid=app
                Uid=app;Password=«{a, b c»} failed
                PWD=«{a b»}
                Uid=app;AccessToken=«{abc123;d=e»}
                Uid=app;Pwd=«{abc»};Driver={x} Uid=app;Password=«{bcrypt}x»;a=b
                a=b;password={"old":"«a»"};c=d password=«{x9!» user=ann {a}
                """);
    }

    @Test
    void anAddressInAHostNameIsFound() {
        assertCases("""
                rhost=‹192.0.2.7›.dsl.example.net rhost=‹5.0.2.7›.dsl.example.net user=root
                host-‹5.0.2.7›.example.de dsl‹192.0.2.7›.example.net ‹7.2.0.192›.in-addr.arpa.
                ec2-‹192-0-2-7›.eu-west-1.compute.amazonaws.com ‹192-0-2-7›-static.example.co.uk
                dsl-‹192-000-002-007›.example.net h‹192-0-2-7›.example.com:22
                ip-‹10-0-0-1›.ec2.internal node ip-‹10-0-0-2› is ready
                """);
    }

    @Test
    void proseAndOrdinaryValuesStay() {
        assertCases("""
                A user is identified by 'name', and a row is identified by its id.
                Create user accounts identified by email addresses.
                ALTER USER ann IDENTIFIED BY RANDOM PASSWORD PASSWORD EXPIRE; CREATE USER b IDENTIFIED EXTERNALLY
                ALTER USER ann WITH PASSWORD NULL; ALTER USER ann IDENTIFIED BY ?; PASSWORD $1
                failed to create secret 'db-credentials'; unexpected token 'abc123'; the password "reset" page
                Click the reset password 'link'; cannot connect to db: invalid token 'abc123'
                passwd[1234]: password changed; passwd[12]: done; /etc/passwd.old: permission denied
                Rotated secrets: database-credentials; weak passwords: none found; api_keys=3
                password_length=12 PASSWORD_FILE=/run/secrets/db1 SECRET_NAME=MyAppSecret2026Prod token_type=bearer
                passwordFile=/run/db1 password.encoder=pbkdf2 a.PasswordService: user1234 BadPasswordException: user1234
                password_scheme=pbkdf2_sha256 password_set=2026-12-01T10:00:00Z change_password_duration=123.45ms
                forgot_password_page=/account/forgot-password {"password_message":"Must be at least 8 characters"}
                Failed to refresh token: java.net.SocketTimeoutException: Read timed out
                --- PASS: TestCreateUserWithEmail (0.01s) GET /api/forgot-password: 200 in 12ms
                <label for="password">Your password</label> <input type="password">a</input>
                sig=15 sig=SIGTERM signature: invalid signature=(Ljava/lang/String;)V /a?code=404&key=user_name
                {"type":"password","id":"a"} ["user","password","email"] ("Wrong password", "ann")
                {"name":"Reset password","id":1,"value":"a"} {"name":"password"} {"value":"a"}
                update-passwd.8: Document the --passphrase-repeat option.
                unknown flag "password": [see --help
                /services/TEST/API/status /api/webhooks/12/deliveries .git/hooks/prepare-commit-msg-for-all-branches
                1700000000:0123456789abcdef0123456789abcdef012 robot123456:disconnected
                lib-1.2.3.4.tar.gz 1.2.3.4-beta.min.js 2026-12-28-10-30.app.log 1-2-3-4 app-1.2.3.4.el7.noarch
                PASSWORD_LENGTH=12 PASSWORD_POLICY=strict PASSWORD_ENABLED=true PASSWORD_TTL=86400000
                password_encryption=scram-sha-256 password_changed=2026-12-28 secret_store=aws-secrets-manager
                bad credentials: user1234 is locked; credentials=include credentials=/run/secrets/Db1Credentials
                {"name":"HOST","meta":{"name":"password"},"value":"db"} {"value":"db","meta":{"name":"password"}}
                required fields: ['password', 'email'] ("password", "user_name")
                ERROR: INVALID PASSWORD 'admin'
                secret: {secretName: tls-cert} {"secret":{"name":"tls","namespace":"web"}}
                method signature: java/lang/String1Builder
                """);
    }

    @Test
    void keysAndArraysOfAttributesFollowTheRulesOfTexts() {
        SensitiveValueFinder finder = new SensitiveValueFinder(Set.of(SensitiveKind.SECRET), new TreeMap<>(), _ -> {});
        FieldNameRedactionHint ofPair = SecretNameAsValueDetector.hintOfElement(SearchedText.of("password"), true);

        assertAll(() -> assertThat(finder.isSecret(SearchedText.of("email"), ofPair)).isFalse(),
                () -> assertThat(finder.isSecret(SearchedText.of("letmein"), ofPair)).isTrue(),
                () -> assertThat(SecretNameAsValueDetector.hintOfName(SearchedText.of("user[password]")))
                        .isEqualTo(FieldNameRedactionHint.PASSWORD),
                () -> assertThat(FieldNameRedactionHint.of("secret").ofMember("secretName"))
                        .isEqualTo(FieldNameRedactionHint.NONE));
    }

    @Test
    @Timeout(180)
    @Tag(Effort.WIDE)
    void aLongTextTakesLinearTime() {
        """
                "password":{
                "token":{"password":{},
                pwd=[a,
                name:pwd,value:
                {value:"
                {a:{},value:
                a_password_b=
                ('pwd','
                "--pwd",
                PASSWORD $a$
                identified by a replace
                password 'a'
                /hooks/
                /services/T1/
                1-1-1-1.a
                111111:
                A_
                ?sig=
                #012pwd#011=
                authorization=key%20a1{%20
                authorization:key a="
                authorization=key%20a=b1,
                %20-pwd%20'a
                =-pwd
                oracle:thin:a/
                ;pwd={a=
                cookie:a=
                cookie:[a=b c
                cookie:a="
                cookie=a; b
                curl -u
                curl '-ua'-ua
                mysql'-p'-p
                mysql;
                -u /mysql/mysql
                [4000000000006,
                """.lines().forEach(
                part -> assertThat(redacted("a@b.de " + part.repeat(300_000 / part.length()))).startsWith("<email> "));
    }

    /// Checks each case as it is, inside a string of JSON, and after it has been redacted once.
    private void assertCases(String cases) {
        assertAll(cases.lines().map(line -> () -> {
            String sent = line.replace('¶', '\n').replaceAll("[«»‹›]", "");
            String masked = line.replace('¶', '\n').replaceAll("«.*?»", "<secret>").replaceAll("‹.*?›", "<ip>");

            assertThat(redacted(sent)).isEqualTo(masked);
            assertThat(redacted(inJson(sent))).isEqualTo(inJson(masked));
            assertThat(redacted(masked)).isEqualTo(masked);
        }));
    }

    private static String inJson(String text) throws Exception {
        return JSON.writeValueAsString(Map.of("log", text));
    }

    private String redacted(String text) {
        return redacted(text, FieldNameRedactionHint.NONE);
    }

    private String redacted(String text, FieldNameRedactionHint hint) {
        byte[] bytes = text.getBytes(UTF_8);
        redactor.clear();
        Bytes copy = redactor.of(bytes, Slice.of(0, bytes.length), hint, Redactor.MAX_TEXT_BYTES);
        return copy == null ? text : new String(copy.array(), 0, copy.size(), UTF_8);
    }
}
